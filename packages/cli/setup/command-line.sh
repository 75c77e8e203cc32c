#!/bin/sh
# Sourced by ./skein: help, version and typing mistakes, all without Node and without writing a file.
# A command is a page in docs/commands/. Its options are the page's lines "  --name  …" and "  --name VALUE  …".
pages=${root:?}/docs/commands

# Sets command, words (" a b") and options (" --x --y=1"), or exits.
read_command_line() {
  case ${1:-help} in
    --version | -V)
      show_version
      exit
      ;;
    help | --help | -h)
      case ${2:-help} in
        help | --help | -h) exec cat "$pages/skein.txt" ;;
        *) set -- "$2" --help ;;
      esac
      ;;
  esac
  command=$1 words='' options=''
  shift
  if [ "$command" != skein ] && is_among "$command" "$(names_of "$root"/bin/*.ts)"; then
    say "$command is a separate program; try: bin/$command --help"
    exit 2
  fi
  if [ "$command" = skein ] || ! is_among "$command" "$(names_of "$pages"/*.txt)"; then
    say "unknown command: $command"
    cat "$pages/skein.txt" >&2
    exit 2
  fi
  for argument; do
    case $argument in --help | -h) exec cat "$pages/$command.txt" ;; esac
  done
  case "$command $*" in
    # The running playground checks these.
    'playground ctl' | 'playground ctl '*) words=' ctl' ;;
    # A code may be negative, and a pasted message may contain any word.
    'explain --'*) refuse_unknown "$1" ;;
    'explain '*[0-9]*) ;;
    'explain ') refuse 'give an error code or a message' ;;
    'explain '*) refuse "no error code in: $*" ;;
    *) read_arguments "$@" ;;
  esac
}

read_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      --) ;;
      -*)
        option=${1%%=*}
        kind=$(kind_of_option "$option")
        case $kind:$1 in
          :*) refuse_unknown "$option" ;;
          switch:*=*) refuse "$option takes no value" ;;
          switch:*) options="$options $option" ;;
          *=*) read_value "${1#*=}" ;;
          *)
            shift
            case ${1---} in --*) refuse "$option needs a value" ;; esac
            read_value "$1"
            ;;
        esac
        ;;
      *) read_word "$1" ;;
    esac
    shift
  done
}

# Prints "switch", the placeholder of the option's value, or nothing if there is no such option.
kind_of_option() {
  sed -n 's/^  \(--[a-z-]*\) \([A-Za-z]*\).*/\1 \2/p' "$pages/$command.txt" | while read -r name placeholder; do
    [ "$name" != "$1" ] || echo "${placeholder:-switch}"
  done
}

read_value() {
  case $kind:$1 in N: | N:[!0-9]* | N:*[!0-9_.e]*) refuse "$option must be a whole number, not $1" ;; esac
  case $1 in '' | *[!0-9_]*) ;; *) check_range "$(echo "$1" | tr -d _)" ;; esac
  options="$options $option=$1"
}

# A number's line on the page may end in "1 to 50)".
check_range() {
  range=$(sed -n "s/^  $option N .* \([0-9]* to [0-9]*\))\$/\1/p" "$pages/$command.txt")
  [ -n "$range" ] || return 0
  if [ ${#1} -gt 18 ] || [ "$1" -lt "${range%% *}" ] || [ "$1" -gt "${range##* }" ]; then
    refuse "$option must be a whole number from $range, not $1"
  fi
}

read_word() {
  case $command:$words in
    bench:) require_name benchmark "$1" "all $(names_of "$root"/bench/*.ts)" ;;
    dsc:) require_name 'dsc command' "$1" add-node ;;
    'dsc: add-node' | certs:* | dashboard:) ;;
    package:*) require_name package "$1" "$(names_of "$root"/bin/*.ts)" ;;
    test:*)
      filter=${1#./}
      find "$root/packages" "$root/tests" -name '*.test.ts' | grep -iF -e "${filter%:[0-9]*}" >/dev/null ||
        refuse "no test file has \"$1\" in its path"
      ;;
    *) refuse_unknown "$1" ;;
  esac
  words="$words $1"
}

require_name() { is_among "$2" "$3" || refuse "unknown $1: $2; choose from: ${3% }"; }

names_of() {
  for file; do
    file=${file##*/}
    printf '%s ' "${file%.*}"
  done
}

is_among() {
  for member in $2; do
    [ "$member" != "$1" ] || return 0
  done
  return 1
}

refuse_unknown() {
  if is_among "${1#--}" "$(sed -n '/^ctl commands/,/^$/s/^  \([a-z-]*\).*/\1/p' "$pages/$command.txt")"; then
    refuse "$1 is for a running $command: ./skein $command ctl ${1#--} …"
  fi
  refuse "unknown option: $1"
}

refuse() {
  say "$1"
  echo "Try: ./skein $command --help" >&2
  exit 2
}

show_version() {
  sed -n 's/^  "version": "\(.*\)",$/Release Version: v\1/p' "$root/package.json"
  TZ=UTC git --git-dir="$root/.git" log -1 --date='format-local:%F %T' --format='Git Commit Hash: %H%nUTC Build Time:  %cd' 2>/dev/null ||
    printf 'Git Commit Hash: None\nUTC Build Time:  None\n'
}
