#!/bin/sh
# supervise.sh IMAGE: runs a set of hosts until standard input closes, which it does however the caller ends.
# Processes, mounts and links vanish with their namespaces. Only a folder and a control group have to be removed.
set -eu
trap '' PIPE
folder=$(mktemp -d -t skein-hosts.XXXXXX)
group=$(findmnt -n -f -t cgroup2 -o TARGET || echo /no-cgroup2)$(sed -n 's/^0:://p' /proc/self/cgroup)/${folder##*/}
clean_up() {
  for _ in $(seq 100); do
    [ -d "$group" ] || break
    find "$group" -depth -type d -delete 2>/dev/null || sleep 0.1
  done
  rm -rf "$folder"
}
trap clean_up EXIT
trap exit HUP INT TERM
mkdir "$group" "$group/network"
echo "$folder"
echo "$group"
sh -c 'echo 0 >"$0/network/cgroup.procs" && exec "$@"' "$group" \
  unshare --net --mount --pid --fork --kill-child --mount-proc sh "${0%/*}/network.sh" "$1" "$folder" "$group"
