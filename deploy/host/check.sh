#!/bin/sh
# Collects facts about a host for "ringkv-deploy check", without changing it. Prints one line per
# fact: its name, its subject ("-" for the host), and its values.
#
#   NODES   the ports of each node, separated by ":", the gRPC port first
#   DATA    the data directories of the nodes
#   PEERS   HOST:PORT of the nodes on other hosts
#   WRITES  the number of synchronous writes to time
# -f: an IPv6 address in brackets is not a file name pattern.
set -fu
: "${NODES:?}" "${DATA:?}" "${PEERS=}" "${WRITES:?}"
export LC_ALL=C

has() { command -v "$1" >/dev/null 2>&1; }
kib() { awk -v name="$1:" '$1 == name { print $2 }' /proc/meminfo; }

echo "machine - $(uname -s) $(uname -m)"
echo "kernel - $(uname -r)"
echo "libc - $(getconf GNU_LIBC_VERSION 2>/dev/null || echo unknown)"
echo "cores - $(getconf _NPROCESSORS_ONLN)"
echo "cpus - $(cat /sys/devices/system/cpu/online 2>/dev/null)"
echo "memory - $(kib MemTotal)"
echo "swap - $(kib SwapTotal)"
echo "hugepages - $(sed 's/.*\[\(.*\)\].*/\1/' /sys/kernel/mm/transparent_hugepage/enabled 2>/dev/null || echo unknown)"
echo "files - $(cat /proc/sys/fs/nr_open)"
if has timedatectl; then
  echo "synchronised - $(timedatectl show --property=NTPSynchronized --value 2>/dev/null || echo unknown)"
else
  echo "synchronised - unknown"
fi
# The directory exists only if systemd is the running init system.
if has systemctl && [ -d /run/systemd/system ]; then
  echo "systemd - $(systemctl --version | awk 'NR == 1 { print $2 }')"
else
  echo "systemd - none"
fi
atomic=no
for folder in /lib /lib64 /usr/lib /usr/lib64 /usr/lib/x86_64-linux-gnu; do
  [ -e "$folder/libatomic.so.1" ] && atomic=yes
done
echo "libatomic - $atomic"
# The PATH is systemd's.
echo "node - $(env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin node --version 2>/dev/null || echo none)"

# State 0A is LISTEN. The port follows the last colon of the local address.
listening() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk -v port="$(printf '%04X' "$1")" '$4 == "0A" && $2 ~ ":" port "$" { found = 1 } END { exit !found }'
}
for node in $NODES; do
  for port in $(echo "$node" | tr : ' '); do
    if ! listening "$port"; then
      echo "port $port free"
    elif systemctl is-active --quiet "ringkv@${node%%:*}" 2>/dev/null; then
      echo "port $port ours"
    else
      echo "port $port taken"
    fi
  done
done

# A refused connection also proves that the host is reachable: its node is not running yet.
reach() {
  host=$(echo "${1%:*}" | tr -d '[]')
  # shellcheck disable=SC2016 # expanded by the inner bash
  output=$(timeout 3 bash --norc -c 'exec 3<>"/dev/tcp/$1/$2"' reach "$host" "${1##*:}" 2>&1)
  case $?:$output in
    0:* | *'Connection refused'*) echo "reach $1 yes" ;;
    *) echo "reach $1 no" ;;
  esac
}
if has bash && has timeout; then
  for peer in $PEERS; do reach "$peer" & done
  wait
else
  for peer in $PEERS; do echo "reach $peer unknown"; done
fi

# Prints the duration of each small synchronous write in seconds, one per line.
time_writes() {
  count=0
  while [ "$count" -lt "$WRITES" ]; do
    dd if=/dev/zero of="$1" bs=4096 count=1 oflag=dsync conv=notrunc 2>&1 |
      awk '{ for (i = 2; i <= NF; i++) if ($i ~ /^(s|seconds),$/) print $(i - 1) }'
    count=$((count + 1))
  done
}
for data in $DATA; do
  if [ -f "$data/node.json" ]; then
    cluster=$(sed -n 's/.*"clusterId": *"\([^"]*\)".*/\1/p' "$data/node.json")
    echo "data $data ringkv ${cluster:-none}"
  elif [ -n "$(find "$data/" -mindepth 1 -maxdepth 1 ! -name lost+found 2>/dev/null)" ]; then
    echo "data $data other"
  else
    echo "data $data empty"
  fi
  # Measure the directory itself, or its nearest existing ancestor.
  existing=$data
  while [ ! -d "$existing" ]; do existing=$(dirname "$existing"); done
  df -Pk "$existing" | awk -v data="$data" 'NR == 2 { print "space", data, $4, $1, $6 }'
  mount=$(df -Pk "$existing" | awk 'NR == 2 { print $6 }')
  awk -v data="$data" -v mount="$mount" '$2 == mount { type = $3; options = $4 } END { print "mount", data, type, options }' /proc/mounts
  if probe=$(mktemp "$existing/.ringkv-check.XXXXXX" 2>/dev/null); then
    time_writes "$probe" | sort -g | awk -v data="$data" '
      { seconds[NR] = $1 }
      END { if (NR) print "sync", data, seconds[int((NR + 1) / 2)] * 1e6, seconds[int(NR * 0.99 + 0.5)] * 1e6 }'
    rm -f "$probe"
  else
    echo "sync $data refused"
  fi
done
