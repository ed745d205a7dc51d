#!/bin/sh
# Fails if the disk that held a node's data is not mounted. The node would otherwise start empty, on
# the file system below the mount point. systemd itself knows only the mounts of /etc/fstab, and
# follows no symbolic link to them.
#
#   $1  the path of the node's files that configure.sh wrote, without .yaml and .mount
set -eu

data=$(sed -n 's/^data: //p' "$1.yaml" 2>/dev/null || true)
before=$(cat "$1.mount" 2>/dev/null || true)
if [ -z "$data" ] || [ -f "$data/node.json" ]; then exit 0; fi

mount_point() { stat -c %m "$1" 2>/dev/null || mount_point "$(dirname "$1")"; }
mount=$(mount_point "$(realpath -m "$data")")
case $before in
  "${mount%/}"/?*)
    echo "kvd: $before is not mounted; mount it, or delete $1.mount to use $mount" >&2
    exit 1
    ;;
esac
