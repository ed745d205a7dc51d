#!/bin/sh
# Creates a node's data directory, and writes its configuration file and its systemd drop-in.
#
#   PORT          the node's gRPC port
#   DATA          its data directory
#   AUDIT         a directory to create for its audit log; may be empty
#   USER_NAME     the system user that runs it
#   CONFIG, UNIT  the contents of the two files
#   CHANGED       not empty if the node is running with a different configuration
set -eu
: "${PORT:?}" "${DATA:?}" "${AUDIT=}" "${USER_NAME:?}" "${CONFIG:?}" "${UNIT:?}"

refuse() {
  echo "$1" >&2
  exit 1
}
# Replaces a file atomically: a crash leaves the old file or the new one.
replace() {
  printf '%s' "$2" >"$1.part"
  chmod 644 "$1.part"
  sync "$1.part"
  mv "$1.part" "$1"
}

# A node must neither leave its data behind and join as a new one, nor take over another's data.
old=$(sed -n 's/^data: //p' "/etc/ringkv/$PORT.yaml" 2>/dev/null || true)
if [ -n "$old" ] && [ -f "$old/node.json" ] && [ ! -f "$DATA/node.json" ]; then
  refuse "its data is in $old, not in $DATA; restore the path in the topology, or stop the node and move the directory"
fi
for other in /etc/ringkv/[0-9]*.yaml; do
  if [ "$other" != "/etc/ringkv/$PORT.yaml" ] && grep -qsxF "data: $DATA" "$other"; then
    refuse "$DATA belongs to the node on port $(basename "$other" .yaml); set that port in the topology"
  fi
done
real=$(realpath -m "$DATA")
for target in $(findmnt --fstab --noheadings --raw --output TARGET 2>/dev/null); do
  case $real/ in
    "$target"/*) mountpoint -q "$target" || refuse "$target is in /etc/fstab but is not mounted; mount it" ;;
  esac
done
# Without an entry in /etc/fstab, only the earlier mount point tells an unmounted disk from a wiped one.
mount_point() { stat -c %m "$1" 2>/dev/null || mount_point "$(dirname "$1")"; }
mount=$(mount_point "$real")
before=$(cat "/etc/ringkv/$PORT.mount" 2>/dev/null || true)
if [ "$old" = "$DATA" ] && [ ! -f "$DATA/node.json" ]; then
  case $before in
    "${mount%/}"/?*) refuse "$before is no longer mounted; mount it, or delete /etc/ringkv/$PORT.mount to use $mount" ;;
  esac
fi

units=/etc/systemd/system
mkdir -p "$DATA" /etc/ringkv "$units/ringkv@$PORT.service.d" "$units/system-ringkv.slice.d"
chown "$USER_NAME:" "$DATA"
chmod 750 "$DATA"
if [ -n "$AUDIT" ] && [ ! -d "$AUDIT" ]; then
  mkdir -p "$AUDIT"
  chown "$USER_NAME:" "$AUDIT"
  chmod 750 "$AUDIT"
fi
# Mark the pending restart first, so that an interruption causes a needless restart, not a missed one.
if [ -n "${CHANGED-}" ]; then touch "/etc/ringkv/$PORT.changed"; fi
replace "/etc/ringkv/$PORT.mount" "$mount"
replace "/etc/ringkv/$PORT.yaml" "$CONFIG"
replace "$units/ringkv@$PORT.service.d/node.conf" "$UNIT"

# Only the host knows whether a symbolic link leads into a directory that ProtectHome hides.
link=$units/ringkv@$PORT.service.d/link.conf
case $real in
  "$DATA") rm -f "$link" ;;
  /home/* | /root/*) replace "$link" "$(printf '%s\n' '[Service]' ProtectHome=tmpfs "BindPaths=$real")" ;;
  *) rm -f "$link" ;;
esac

# A cgroup's limit includes its page cache, so a limit per node would keep most memory unused. This
# one covers the slice of all nodes, and reserves the rest of the memory for the host.
replace "$units/system-ringkv.slice.d/memory.conf" "$(printf '%s\n' '[Slice]' MemoryMax=90%)"
systemctl daemon-reload
