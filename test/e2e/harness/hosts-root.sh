#!/bin/bash
# Creates the root directory and the disks of a new host, for hosts.sh.
#
#   hosts-root.sh LAB N
set -euo pipefail
lab=$1
n=$2
umask 022
mkdir "$lab/$n"
cd "$lab/$n"

mkdir -p usr local/bin proc sys dev run tmp old opt srv mnt/disk{1,2} {root,home/admin}/.ssh \
  var/{lib,log/journal,tmp,cache} etc/{ssh,systemd/system{/multi-user.target.wants,-generators}}
chmod 1777 tmp var/tmp
ln -s ../run var/run
ln -s usr/{bin,sbin,lib,lib64} .
cp -a /etc/{alternatives,ld.so.cache,login.defs,pam.d,security} etc
if [ -n "${NODE-}" ]; then ln "$NODE" local/bin/node 2>/dev/null || cp "$NODE" local/bin/node; fi

# An installation has thousands of small files, which are slow to delete from a disk.
mount -t tmpfs -o mode=755 tmpfs opt
for disk in disk1 disk2; do
  mount -t tmpfs -o mode=755,size=16g "$disk" "mnt/$disk"
  mkdir -m 700 "mnt/$disk/lost+found"
done

# As on Debian, a host's own name resolves to 127.0.1.1.
echo "db$n" >etc/hostname
printf '%s\n' '127.0.0.1 localhost' '::1 localhost' >etc/hosts
for other in {1..9}; do
  if [ "$other" = "$n" ]; then echo "127.0.1.1 db$n"; else echo "10.93.0.$other db$other"; fi
done >>etc/hosts
printf '%s: files\n' passwd group shadow hosts >etc/nsswitch.conf
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id

cat >etc/passwd <<END
root:x:0:0::/root:/bin/sh
sshd:x:101:65534::/run/sshd:/usr/sbin/nologin
messagebus:x:102:102::/nonexistent:/usr/sbin/nologin
admin:x:1000:1000::/home/admin:/bin/bash
nobody:x:65534:65534::/nonexistent:/usr/sbin/nologin
END
printf '%s\n' root:x:0: utmp:x:43: messagebus:x:102: systemd-journal:x:999: admin:x:1000: \
  nogroup:x:65534: >etc/group
printf '%s:*:19000:0:99999:7:::\n' root admin >etc/shadow
printf '%s\n' 'Defaults env_reset, secure_path=/usr/local/bin:/usr/sbin:/usr/bin' \
  'admin ALL=(ALL) NOPASSWD: ALL' >etc/sudoers
chmod 440 etc/shadow etc/sudoers

cp "$lab/host" etc/ssh/host_key
for home in root home/admin; do cp "$lab/user.pub" "$home/.ssh/authorized_keys"; done
chown -R 1000:1000 home/admin
printf '%s\n' 'HostKey /etc/ssh/host_key' 'UsePAM no' 'Subsystem sftp internal-sftp' \
  >etc/ssh/sshd_config
ln -s /lib/systemd/system/ssh.service etc/systemd/system/multi-user.target.wants

# Mask everything that configures hardware or the kernel, which belong to this machine.
for unit in /usr/lib/systemd/system/{sysinit,timers}.target.wants/* getty.target \
  systemd-{logind,remount-fs,timesyncd,update-utmp-runlevel}.service \
  systemd-{initctl,journald-audit}.socket systemd-ask-password-wall.path; do
  case ${unit##*/} in
    systemd-journald.service | systemd-journal-flush.service) ;;
    *) ln -sf /dev/null "etc/systemd/system/${unit##*/}" ;;
  esac
done
for generator in /usr/lib/systemd/system-generators/*; do
  ln -s /dev/null "etc/systemd/system-generators/${generator##*/}"
done
