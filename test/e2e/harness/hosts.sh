#!/bin/bash
# A lab of hosts with this machine's systemd as PID 1. Each host has its own root directory and its
# own network, PID, mount, UTS, IPC and cgroup namespaces; /usr is this machine's, read-only. The
# bridge is in a namespace of the lab and no route leads out, so several labs can run at once.
#
#   hosts.sh allowed            exits with 0 if this machine can run a lab
#   hosts.sh LAB up COUNT       boots hosts 1 to COUNT and prints "up"; when its standard input
#                               ends, it removes the hosts and the directory LAB
#   hosts.sh LAB enter COMMAND  runs a command on the lab's network, such as ssh -F LAB/ssh_config
#   hosts.sh LAB run N COMMAND  runs a shell command on a host, as root, over ssh
#   hosts.sh LAB off N          cuts the power: the host falls silent
#   hosts.sh LAB kill N         kills all processes of the host, which resets its connections
#   hosts.sh LAB boot N         boots a host after "off", "kill" or "wipe"
#   hosts.sh LAB wipe N         cuts the power, and replaces all disks with those of a new host
#
# Host N is 10.93.0.N, fd93::N and dbN. Its logins are root, and admin with sudo. /mnt/disk1 and
# /mnt/disk2 are empty data disks. NODE names an executable to install as /usr/local/bin/node.
set -euo pipefail
self=$(realpath "$0")
cgroups=$(findmnt -nt cgroup2 -o TARGET | sed -n 1p)
namespaces=(--net --mount --pid --uts --ipc --cgroup --fork --kill-child)

allowed() {
  for program in /lib/systemd/systemd /usr/sbin/sshd /usr/bin/{dbus-daemon,sudo,ssh}; do
    [ -x "$program" ]
  done
  [ -L /bin ] # a host gets only /usr
  probe=${cgroups:?}/ringkv-lab-$$
  mkdir "$probe"
  trap 'rmdir "$probe"' EXIT
  [ -e "$probe/cgroup.kill" ]
  unshare "${namespaces[@]}" --mount-proc sh -ec '
    mount -t cgroup2 cgroup2 /mnt
    ip link add br0 type bridge
    ip link add v0 type veth peer name v1
    ip address add fd93::1/64 dev br0'
}

up() {
  # A lab that was killed with SIGKILL leaves its empty cgroups.
  for other in "$cgroups"/ringkv-lab-*; do
    [ -e "/proc/${other##*-}" ] || remove_cgroup "$other" 2>/dev/null || true
  done
  cgroup=$cgroups/ringkv-lab-$$
  mkdir -p "$lab" "$cgroup"
  trap down EXIT
  echo "$cgroup" >"$lab/cgroup"
  create_keys
  # All hosts are inside the lab's PID namespace, so they end with this process, however it ends.
  setpriv --pdeathsig KILL unshare --net --mount --pid --fork --kill-child --mount-proc \
    "$self" "$lab" hold "$1" <&0 &
  echo $! >"$lab/pid"
  wait $!
}

down() {
  for job in $(jobs -p); do kill -KILL "$job" 2>/dev/null || true; done
  remove_cgroup "$cgroup"
  rm -rf "$lab"
}

# Kills the processes of a cgroup, waits for them, and removes it.
remove_cgroup() {
  [ -d "$1" ] || return 0
  echo 1 >"$1/cgroup.kill"
  while grep -q 'populated 1' "$1/cgroup.events"; do sleep 0.02; done
  find "$1" -depth -type d -exec rmdir {} +
}

create_keys() {
  for name in host user; do ssh-keygen -q -t ed25519 -N '' -f "$lab/$name"; done
  echo "* $(cat "$lab/host.pub")" >"$lab/known_hosts"
  printf '%s\n' 'User root' "IdentityFile $lab/user" 'IdentitiesOnly yes' \
    "UserKnownHostsFile $lab/known_hosts" 'StrictHostKeyChecking yes' >"$lab/ssh_config"
}

# PID 1 of the lab. The functions from here on run in the lab's namespaces.
hold() {
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add br0 up type bridge
  ip address add 10.93.0.254/24 dev br0
  ip address add fd93::254/64 dev br0 nodad
  for n in $(seq "$1"); do
    ip netns add "host$n"
    ip link add "v$n" master br0 type veth peer name eth0 netns "host$n"
    printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 10.93.0.$n/24 dev eth0" \
      "address add fd93::$n/64 dev eth0 nodad" | ip -n "host$n" -batch -
    "${self%.sh}-root.sh" "$lab" "$n"
    host_boot "$n"
  done
  echo up
  cat >/dev/null
}

host_kill() {
  remove_cgroup "$(cat "$lab/cgroup")/$1"
  rm -f "$lab/$1.ssh"
}

host_off() {
  ip link set "v$1" down
  host_kill "$1"
}

host_wipe() {
  host_off "$1"
  umount "$lab/$1"/{opt,mnt/disk*}
  rm -rf "${lab:?}/$1"
  "${self%.sh}-root.sh" "$lab" "$1"
}

host_boot() {
  cgroup=$(cat "$lab/cgroup")/$1
  mkdir "$cgroup"
  ip link set "v$1" up
  (
    echo 0 >"$cgroup/cgroup.procs"
    exec setsid --fork nsenter --net="/run/netns/host$1" unshare "${namespaces[@]:1}" \
      "$self" "$lab" init "$1"
  ) </dev/null >"$lab/$1.console" 2>&1
}

# PID 1 of a host, until it becomes systemd. The host cannot change the kernel's settings or clock.
init() {
  mount --rbind "$lab/$1" "$lab/$1"
  cd "$lab/$1"
  mount -o bind,ro /usr usr
  mount --bind local usr/local
  mount -t proc proc proc
  mount -o bind,ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs run
  mount -t tmpfs -o mode=755 tmpfs dev
  cp -a /dev/{null,zero,full,random,urandom,tty} dev
  mkdir dev/pts dev/shm
  mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  pivot_root . old
  cd /
  /usr/bin/umount --lazy /old
  exec /usr/bin/setpriv \
    --bounding-set -sys_time,-sys_module,-sys_rawio,-syslog,-audit_control,-audit_read,-wake_alarm \
    /usr/bin/env -i container=other /lib/systemd/systemd --unit=multi-user.target
}

if [ "${1-}" = allowed ]; then
  allowed
  exit
fi
lab=$(realpath -m "${1:?usage: see the top of this file}")
action=${2:?usage: see the top of this file}
shift 2
case $action in
  up)
    [ -z "$(ls -A "$lab" 2>/dev/null)" ] || { echo "$lab is not empty" >&2 && exit 2; }
    up "$1"
    ;;
  enter) exec nsenter --target "$(cat "$lab/pid")" --net "$@" ;;
  run)
    exec nsenter --target "$(cat "$lab/pid")" --net ssh -F "$lab/ssh_config" -o ConnectTimeout=10 \
      -o ControlMaster=auto -o ControlPath="$lab/$1.ssh" -o ControlPersist=10 "10.93.0.$1" "$2"
    ;;
  off | kill | boot | wipe)
    pid=$(cat "$lab/pid")
    exec nsenter --target "$pid" --net --mount --pid="/proc/$pid/ns/pid_for_children" \
      "$self" "$lab" "host_$action" "${1:?the number of a host}"
    ;;
  hold | init | host_*) "$action" "$1" ;;
  *) echo "unknown action: $action" >&2 && exit 2 ;;
esac
