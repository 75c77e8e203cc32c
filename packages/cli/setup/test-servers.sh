#!/bin/sh
# Sourced by ./skein: unpacks database servers of other releases into .cache/, without root and without changing the machine.
test_servers='mysql-9 mariadb-11 galera host-image'
[ "$(uname -m)" != x86_64 ] || test_servers="$test_servers mysql-8"

# A failure is only logged; the caller checks what is still missing.
install_test_server() {
  case $1 in
    mysql-9)
      if [ -n "${SKEIN_MYSQL_TREE:-}" ]; then
        rm -rf "${cache:?}/$1"
        ln -s "$(readlink -m "$SKEIN_MYSQL_TREE")" "$cache/$1"
      else
        unpack "$1" from_debian sid mysql-server-core
      fi
      ;;
    mariadb-11) unpack "$1" from_debian trixie mariadb-server-core ;;
    galera) unpack "$1" from_debian bookworm galera-4 ;;
    mysql-8) unpack "$1" from_conda_forge mysql-server=8.0.33 ;;
    # The root file system of the operator's test hosts; tests/operator/hosts/configure.sh replaces the packages' own scripts.
    host-image)
      unpack "$1" from_debian bookworm \
        '?or(?essential,?name("^(systemd|systemd-sysv|systemd-container|libpam-systemd|dbus|openssh-server|sudo|iproute2|procps|mawk|libatomic1)$"))'
      ;;
  esac
}

# SKEIN_MYSQL_TREE names an existing tree to use as MySQL 9.
has_mysql_9() {
  if [ -z "${SKEIN_MYSQL_TREE:-}" ]; then
    [ -x "$cache/mysql-9/usr/sbin/mysqld" ]
  else
    [ -d "$SKEIN_MYSQL_TREE" ] && [ "$(readlink -f "$cache/mysql-9")" = "$(readlink -f "$SKEIN_MYSQL_TREE")" ]
  fi
}

# unpack NAME COMMAND…: the command fills ./tree, which then becomes .cache/NAME by a rename.
unpack() (
  tree=$cache/$1
  say "unpacking $1 into .cache/"
  shift
  make_scratch "$cache"
  if cd "${scratch:?}" && mkdir tree && "$@" >>"${setup_log:?}" 2>&1 </dev/null; then
    rm -rf "$tree"
    mv tree "$tree"
  fi
)

# from_debian SUITE PACKAGE. The tree includes every dependency down to the loader. apt checks the signatures, but not
# their age, since a mirror may be a snapshot.
from_debian() {
  mirror=${SKEIN_DEBIAN_MIRROR:-$(debian_mirror)}
  [ -n "$mirror" ] || { echo "apt has no source for Debian: set SKEIN_DEBIAN_MIRROR to the URL of a Debian mirror"; return 1; }
  mkdir -p state/lists/partial archives/partial
  : >state/status
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $1 main" >sources.list
  private_apt update && private_apt --no-install-recommends --download-only install "$2" &&
    for file in archives/*.deb; do dpkg -x "$file" tree || return; done
}

# Only downloaded lists say whose archive a source is. Without them, the path has to show it.
# shellcheck disable=SC2016 # apt expands the field
debian_mirror() {
  {
    apt-get indextargets --format '$(REPO_URI)' 'Label: Debian'
    apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Component: main' | grep -E '/debian(\.list)?/?$'
  } | head -n 1
}

private_apt() {
  apt-get -q -y -o "Dir::State=$PWD/state" -o "Dir::State::status=$PWD/state/status" -o "Dir::Cache=$PWD" \
    -o "Dir::Etc::sourcelist=$PWD/sources.list" -o Dir::Etc::sourceparts=/dev/null -o Dir::Etc::parts=/dev/null \
    -o APT::Sandbox::User= -o Acquire::Languages=none -o Acquire::Check-Valid-Until=false "$@"
}

# No Debian release has MySQL 8. The package finds its libraries by relative paths, so the tree can be moved.
from_conda_forge() {
  command -v micromamba || { echo "MySQL 8 comes from conda-forge: install micromamba and run the setup again"; return 1; }
  rmdir tree &&
    micromamba create -q -y --root-prefix "$PWD/mamba" --prefix "$PWD/tree" --always-copy --override-channels -c conda-forge "$1" &&
    tree/bin/mysqld --version
}
