#!/bin/sh
# Sourced by ./skein: installs Node, the libraries and Debian packages. If nothing is missing, nothing is written.
cache=${root:?}/.cache
setup_log=$cache/setup.log
# Lists the packages of an apt-get that did not finish: their programs may exist without their libraries.
unfinished=$cache/apt-unfinished
npm_version=12.2.3
npm_sum=a2f98d4517bbe89bdca7513a88e78f43a1fd66be1730eaea81f69e18d86d46f3f75d29762e8fdaf42d4de7f8d194b2ebb2a09e9bfa268067591e96796baca7d5
own_npm=$cache/npm-$npm_version
# Whether npm should "include" or "omit" the compiler, linters and test runner.
dev_tools=include

has() {
  if [ -e "$unfinished" ] && is_among "$1" "$(cat "$unfinished")"; then
    dpkg -s "$1" 2>/dev/null | grep -q '^Status: .* ok installed' || return 1
  fi
  case $1 in
    mysql-8) [ -x "$cache/$1/bin/mysqld" ] && [ -d "$cache/$1/conda-meta" ] ;;
    mysql-9) has_mysql_9 ;;
    mariadb-11) [ -x "$cache/$1/usr/sbin/mariadbd" ] ;;
    galera) [ -e "$cache/$1/usr/lib/libgalera_smm.so" ] ;;
    host-image) [ -x "$cache/$1/usr/sbin/sshd" ] && [ -L "$cache/$1/usr/share/doc/libatomic1" ] ;;
    openssh-client) has_program ssh ;;
    mariadb-server-core) has_program mariadbd ;;
    mariadb-client-core) has_program mariadb ;;
    mariadb-client) has_program mariadb-dump ;;
    etcd-server) has_program etcd ;;
    etcd-client) has_program etcdctl ;;
    iproute2) has_program ip ;;
    vde-switch) has_program vde_switch ;;
    vde-wirefilter) has_program wirefilter ;;
    ca-certificates) has_program update-ca-certificates || ! has_program apt-get ;;
    libatomic1) ! [ -x "${SKEIN_SBIN:-/usr/sbin}/ldconfig" ] || "${SKEIN_SBIN:-/usr/sbin}/ldconfig" -p | grep -qF libatomic.so.1 ;;
    procps) has_program ps ;;
    python3-venv) python3 -c 'import ensurepip' 2>/dev/null ;;
    *) has_program "$1" ;;
  esac
}

# Ordinary users do not have the servers' folder on their PATH.
has_program() { command -v "$1" >/dev/null || [ -x "${SKEIN_SBIN:-/usr/sbin}/$1" ]; }

# These print lists with a space before each name.
missing_of() {
  missing=''
  for need in $1; do is_among "$need" "$missing" || has "$need" || missing="$missing $need"; done
  printf %s "$missing"
}
missing_packages_of() {
  for need in $(missing_of "$1"); do is_among "$need" "${test_servers:?}" || printf ' %s' "$need"; done
}

# provide_runtime REQUIRED EARLY puts Node, npm and the libraries' programs on the PATH, and sets tools_path to their
# folders. If they have to be downloaded, the Debian packages among EARLY are installed in the meantime.
provide_runtime() {
  if ! find_node || ! has_libraries; then
    can_write || die "not ready: Node or the libraries are missing, and $root is not writable; run ./skein setup as its owner"
    prerequisites=$(choose_downloader)
    find_node || prerequisites="$prerequisites libatomic1"
    # Before any download, so that the user has to ask for root only once.
    can_use_apt || require "$(missing_packages_of "$prerequisites $1")"
    lock
    install_packages "$prerequisites"
    [ -z "$(missing_of "$prerequisites")" ] || require "$prerequisites $1"
    has npm || [ -n "$(npm_setting registry)" ] || find_default_registry
    # Nothing flows through this pipe. It runs both sides at once and, unlike `&`, lets Ctrl-C reach both.
    install_packages "$2" | install_runtime
    find_node
    unlock
  fi
  # shellcheck disable=SC2154 # set by find_node
  tools_path=${node%/*}:$root/node_modules/.bin
  has npm || tools_path=$tools_path:$own_npm/commands
  export PATH="$tools_path:$PATH"
}

# Debian's npm pulls in almost 400 packages, so it is installed only for settings that curl would not honour.
choose_downloader() {
  if has npm || [ -n "$(npm_setting '(.*:)?(_auth|_authToken|_password|certfile)|(https.)?proxy|ca(\[\])?|cert|strict.ssl')" ]; then
    echo npm
  else
    case $(npm_setting registry)$(npm_setting cafile) in *[\$~]*) echo npm ;; *) echo curl ca-certificates ;; esac
  fi
}

# Sets default_registry to the one that the distribution's npm would use. Failing that, installs that npm.
find_default_registry() {
  default_registry=$(registry_of_npm_package)
  if [ -z "$default_registry" ] && can_use_apt; then
    logged_as_root apt-get -q update || true
    default_registry=$(registry_of_npm_package)
  fi
  [ -z "$default_registry" ] || return 0
  install_packages npm
  require npm
}

registry_of_npm_package() (
  make_scratch "$cache"
  cd "${scratch:?}" && apt-get -q download npm >/dev/null || exit 0
  dpkg --fsys-tarfile npm_*.deb | tar -xO --wildcards '*/definitions.js' | sed -n "/('registry', {/{n;s/.*default: '\(https:.*\)',/\1/p}"
) 2>>"$setup_log"

install_runtime() {
  find_node || install_node "$cache"
  find_node
  has npm || [ -d "$own_npm" ] || install_npm
  has_libraries || PATH=$PATH:$own_npm/commands install_libraries
}

# Like Debian's npm, this one reads /etc/npmrc and trusts the system's certificates.
install_npm() (
  make_scratch "$cache"
  unpack_package npm "$npm_version" "$npm_sum"
  commands=${scratch:?}/package/commands
  mkdir "$commands"
  cat >"$commands/npm" <<'END'
#!/bin/sh
export NODE_USE_SYSTEM_CA=1 npm_config_globalconfig="${npm_config_globalconfig:-${NPM_CONFIG_GLOBALCONFIG:-/etc/npmrc}}"
exec "${0%/*}/../bin/${0##*/}-cli.js" "$@"
END
  chmod +x "$commands/npm" "$scratch"/package/bin/*-cli.js
  ln -s npm "$commands/npx"
  mv -T "$scratch/package" "$own_npm"
)

# provide_tools REQUIRED OPTIONAL
provide_tools() {
  can_use_apt || require "$(missing_packages_of "$1")"
  if can_write; then
    lock
    install_packages "$1 $2"
    for server in $(missing_of "$1 $2"); do install_test_server "$server"; done
    unlock
  fi
  require "$1"
  [ -z "$(missing_of "$2")" ] || say "continuing, although optional $(remedy "$2")"
}

require() {
  [ -z "$(missing_of "$1")" ] || die "not ready: $(remedy "$1")"
}

remedy() {
  packages=$(missing_packages_of "$1")
  if [ -z "$packages" ]; then
    printf 'test servers are missing:%s; ' "$(missing_of "$1")"
    if can_write; then echo "see $setup_log"; else echo "$root is not writable, so run ./skein setup --all as its owner"; fi
  elif command -v apt-get >/dev/null; then
    echo "packages are missing; run as root: apt-get update && apt-get install --no-install-recommends$packages"
  else
    echo "packages are missing; install your system's equivalents of Debian's$packages"
  fi
}

can_write() { [ -w "$root" ] && { [ ! -e "$cache" ] || [ -w "$cache" ]; }; }
can_use_apt() { can_write && command -v apt-get >/dev/null && as_root true 2>/dev/null; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# The lock belongs to the open folder, so it cannot outlive a setup that was killed.
lock() {
  mkdir -p "$cache"
  exec 9<"$cache"
  flock -n 9 && return
  say "waiting for another setup in this checkout"
  flock -w 3600 9 || die "not ready: the other setup has not finished in an hour; stop it and try again"
}
unlock() { exec 9<&-; }

# Compares the lockfile with npm's record of what it installed. Optional packages may be for other platforms.
has_libraries() (
  cd "$root" && DEV_TOOLS=$dev_tools "$node" -e '
    const { existsSync, readFileSync } = require("node:fs");
    const packages = (path) => JSON.parse(readFileSync(path, "utf8")).packages;
    const have = packages("node_modules/.package-lock.json");
    const want = Object.entries(packages("package-lock.json"));
    const missing = want.filter(([path, { version, dev, optional, link, resolved }]) => {
      if (!path.startsWith("node_modules/") || (dev && process.env.DEV_TOOLS === "omit")) return false;
      if (link) return existsSync(resolved) && !existsSync(path);
      return have[path] === undefined ? !optional : have[path].version !== version;
    });
    process.exit(missing.length === 0 ? 0 : 1);
  ' 2>/dev/null
)

# Not `npm ci`, which rejects a lockfile that lacks packages of other platforms. The versions are the lockfile's either way.
install_libraries() {
  say "installing the libraries into node_modules/"
  PATH=${node%/*}:$PATH run_npm "the libraries" install --prefix "$root" "--$dev_tools=dev" --ignore-scripts
}

# Installs as many as it can; the caller checks what is still missing.
# shellcheck disable=SC2086 # lists are split into words on purpose
install_packages() {
  packages=$(missing_packages_of "$1")
  if [ -z "$packages" ] || ! can_use_apt; then return 0; fi
  say "installing$packages with apt-get (may take a minute or more; progress: .cache/setup.log)"
  echo "$packages" >>"$unfinished"
  : >"$setup_log"
  if ! apt_install $packages; then
    if grep -qE 'dpkg --configure -a|--fix-broken' "$setup_log"; then
      say "finishing an interrupted installation first: dpkg --configure -a"
      logged_as_root dpkg --configure -a || true # fails if dependencies were not unpacked yet, which the next line repairs
      apt_install --fix-broken || true
    fi
    logged_as_root apt-get -q update || true # one unreachable source does not make the others useless
    if ! apt_install $packages; then
      show_end "$(cat "$setup_log")"
      # A package that this release lacks must not keep the others out.
      if tail -n 5 "$setup_log" | grep -qE 'Unable to locate|no installation candidate|held broken|remove is disabled'; then
        for each in $packages; do apt_install "$each" || true; done
      fi
    fi
  fi
  [ -n "$(missing_of "$(cat "$unfinished")")" ] || rm "$unfinished"
}

# --no-remove: MariaDB's packages conflict with MySQL's, and must never replace a server that is installed here.
apt_install() { logged_as_root apt-get install -y -q --no-install-recommends --no-remove -o DPkg::Lock::Timeout=300 "$@"; }

# Nothing asks questions, and RUNLEVEL=1 asks packages not to start their services.
logged_as_root() { as_root env LC_ALL=C DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 "$@" >>"$setup_log" 2>&1 </dev/null; }
