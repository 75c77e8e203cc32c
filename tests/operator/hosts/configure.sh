#!/bin/sh
# Runs inside the unpacked image and makes it a Debian server with sshd and nothing else.
set -eu
cp /usr/share/base-passwd/passwd.master /etc/passwd
cp /usr/share/base-passwd/group.master /etc/group
cp /usr/share/libc-bin/nsswitch.conf /usr/share/base-files/profile /etc
ln -s mawk /usr/bin/awk
ln -s which.debianutils /usr/bin/which
rm -rf /var/run
ln -s /run /var/run
: >/etc/machine-id
ldconfig
pwconv
grpconv
systemd-sysusers 2>/dev/null
for stage in auth account password session session-noninteractive; do
  echo "${stage%-*} required pam_unix.so nodelay" >"/etc/pam.d/common-$stage"
done
echo 'session optional pam_systemd.so' >>/etc/pam.d/common-session
touch /etc/environment /etc/default/locale

useradd --system --home-dir /run/sshd sshd
useradd --create-home --shell /bin/bash --groups sudo admin
printf '%s\n' 'root:skein-hosts' 'admin:skein-hosts' | chpasswd
mkdir -m 700 /root/.ssh /home/admin/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/key
cp /root/.ssh/key.pub /root/.ssh/authorized_keys
mv /root/.ssh/key.pub /home/admin/.ssh/authorized_keys
chown -R admin: /home/admin

cp /usr/share/openssh/sshd_config /etc/ssh
printf '%s\n' 'PermitRootLogin yes' 'HostKey /etc/ssh/ssh_host_ed25519_key' >/etc/ssh/sshd_config.d/test-host.conf
mkdir /etc/systemd/system/ssh.service.d
cat >/etc/systemd/system/ssh.service.d/host-key.conf <<'UNIT'
[Service]
ExecStartPre=
ExecStartPre=sh -c 'cd /etc/ssh; [ -e ssh_host_ed25519_key ] || ssh-keygen -q -t ed25519 -N "" -f ssh_host_ed25519_key'
UNIT
systemctl -q enable ssh
# The kernel is shared with the machine that runs the tests.
systemctl -q mask systemd-sysctl systemd-binfmt systemd-modules-load getty.target systemd-firstboot
