#!/bin/sh
# Reports the facts from which the layout of a host's nodes is derived, without changing the host.
#
#   CLUSTER  the name of the cluster
#   NAME     the host name to resolve; may be empty
#   DISKS    the directories of the data disks; may be empty
set -u
: "${CLUSTER:?}" "${NAME=}" "${DISKS=}"
export LC_ALL=C

echo "machine $(cat /proc/sys/kernel/random/boot_id) $(stat -c %d:%i /etc)"
# Services inherit the CPUs of systemd, which excludes isolated CPUs, within their slice's cpuset.
awk '$1 == "Cpus_allowed_list:" { print "allowed", $2 }' /proc/1/status
for file in /sys/devices/system/cpu/online /sys/fs/cgroup/system.slice/cpuset.cpus.effective; do
  if read -r list 2>/dev/null <"$file" && [ -n "$list" ]; then echo "allowed $list"; fi
done
for file in /sys/devices/system/cpu/cpu[0-9]*/topology/thread_siblings_list; do
  if read -r list 2>/dev/null <"$file"; then echo "core $list"; fi
done
for file in /sys/devices/system/node/node[0-9]*/cpulist; do
  if read -r list 2>/dev/null <"$file" && [ -n "$list" ]; then echo "numa $list"; fi
done
echo "memory $(($(awk '$1 == "MemTotal:" { print $2 }' /proc/meminfo) * 1024))"
for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/system.slice/memory.max; do
  if read -r limit 2>/dev/null <"$file" && [ "$limit" != max ]; then echo "memory $limit"; fi
done

for disk in $DISKS; do
  if [ -d "$disk" ]; then echo "disk $disk $(stat -c %m "$disk/.")"; fi
done

if [ -n "$NAME" ]; then getent ahosts "$NAME" | awk '{ print "resolved", $1 }'; fi
if [ -e /proc/net/if_inet6 ]; then echo "ipv6 yes"; fi

for file in /etc/ringkv/[0-9]*.yaml; do
  [ -s "$file" ] || continue
  echo "config $(basename "$file" .yaml) $(base64 -w0 "$file")"
  data=$(sed -n 's/^data: //p' "$file")
  if [ -n "$data" ] && [ ! -f "$data/node.json" ]; then echo "empty $(basename "$file" .yaml)"; fi
done
record=/etc/ringkv/$CLUSTER.layout
if [ -s "$record" ]; then echo "record $(base64 -w0 "$record")"; fi
