#!/bin/sh
# network.sh IMAGE FOLDER GROUP: process 1 of a set of hosts. Boots the host whose number it reads from standard input.
set -eu
umask 022
image=$1 folder=$2 group=$3
mount -t tmpfs tmpfs /run
mkdir /run/image /run/group
mkdir -m 777 "$folder/shared"
mount --bind "$image" /run/image
mount --bind "$group" /run/group
# systemd-nspawn gives its containers the kind of hierarchy that it finds here.
[ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ] || mount --bind "$(findmnt -n -f -t cgroup2 -o TARGET)" /sys/fs/cgroup
ip link set lo up
ip link add switch address 02:00:00:00:00:01 type bridge
ip address add 203.0.113.1/24 dev switch
ip link set switch up

# layer NAME LOWER mounts a writable copy of LOWER at /run/NAME/root.
layer() {
  mkdir "/run/$1"
  mount -t tmpfs -o size=8g,mode=755 tmpfs "/run/$1"
  mkdir -m 755 "/run/$1/upper" "/run/$1/work" "/run/$1/root"
  mount -t overlay -o "lowerdir=$2,upperdir=/run/$1/upper,workdir=/run/$1/work" overlay "/run/$1/root"
}

# The image's own systemd-nspawn, so that this machine needs no systemd.
nspawn() {
  libraries=lib/$(uname -m)-linux-gnu
  env -i SYSTEMD_NSPAWN_LOCK=0 "/run/image/$libraries"/ld-linux-*.so.? \
    --library-path "/run/image/$libraries:/run/image/usr/$libraries:/run/image/usr/$libraries/systemd" \
    /run/image/usr/bin/systemd-nspawn -q --keep-unit --register=no --link-journal=no --resolv-conf=off --timezone=off --console=pipe "$@"
}

create() {
  layer "host$1" /run/base/upper:/run/image
  echo "127.0.0.1 localhost host$1" >"/run/host$1/root/etc/hosts"
  ip netns add "host$1"
  ip link add "host$1" master switch up type veth peer name eth0 netns "host$1"
  printf '%s\n' "address add 203.0.113.$1/24 dev eth0" 'link set eth0 up' 'link set lo up' | nsenter --net="/run/netns/host$1" ip -batch -
}

join_group() {
  [ ! -d "/run/group/$1" ] || find "/run/group/$1" -depth -type d -delete
  mkdir "/run/group/$1"
  echo 0 >"/run/group/$1/cgroup.procs"
}

layer base /run/image
(join_group base && nspawn -M base -D /run/base/root /bin/true </dev/null)
echo supported
(join_group base && nspawn -M base -D /run/base/root /bin/sh <"${0%/*}/configure.sh" >&2)
mv /run/base/root/root/.ssh/key "$folder/key"
umount /run/base/root

while read -r number; do
  [ -d "/run/host$number" ] || create "$number"
  (join_group "$number" && nspawn -M "host$number" -D "/run/host$number/root" --network-namespace-path="/run/netns/host$number" \
    --bind="$folder/shared:/mnt/shared" -b) >&2 &
done
