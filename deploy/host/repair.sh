#!/bin/sh
# Fixes problems that check.sh has found. The fixes persist across reboots.
#
#   WANTED  the fixes to apply: any of libatomic, clock, files and hugepages
set -eu
: "${WANTED:?}"

# Installs a package, named $1 for apt and zypper, and $2 for dnf and yum.
install() {
  if command -v apt-get >/dev/null 2>&1; then
    export DEBIAN_FRONTEND=noninteractive
    # A fresh machine may have no package index yet.
    apt-get install -qy "$1" >/dev/null || { apt-get update -q >/dev/null && apt-get install -qy "$1" >/dev/null; }
  elif command -v dnf >/dev/null 2>&1; then
    dnf install -qy "$2"
  elif command -v yum >/dev/null 2>&1; then
    yum install -qy "$2"
  elif command -v zypper >/dev/null 2>&1; then
    zypper --quiet --non-interactive install "$1"
  else
    echo "install $1 manually: none of apt-get, dnf, yum or zypper was found" >&2
    exit 1
  fi
}
for what in $WANTED; do
  case $what in
    libatomic) install libatomic1 libatomic ;;
    clock)
      install chrony chrony
      systemctl enable --now --quiet chronyd 2>/dev/null || systemctl enable --now --quiet chrony
      ;;
    files)
      echo 'fs.nr_open = 1048576' >/etc/sysctl.d/90-ringkv.conf
      sysctl -q -p /etc/sysctl.d/90-ringkv.conf
      ;;
    hugepages)
      setting=/sys/kernel/mm/transparent_hugepage/enabled
      echo "w $setting - - - - madvise" >/etc/tmpfiles.d/ringkv.conf
      echo madvise >"$setting"
      ;;
  esac
done
