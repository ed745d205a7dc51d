#!/bin/sh
# Creates a node's data directory, and writes its configuration file and its systemd drop-in.
#
#   PORT          the node's gRPC port
#   DATA          its data directory
#   USER_NAME     the system user that runs it
#   CONFIG, UNIT  the contents of the two files
#   CHANGED       not empty if the node is running with a different configuration
set -eu
: "${PORT:?}" "${DATA:?}" "${USER_NAME:?}" "${CONFIG:?}" "${UNIT:?}"

# Replaces a file atomically: a crash leaves the old file or the new one.
replace() {
  printf '%s' "$2" >"$1.part"
  chmod 644 "$1.part"
  sync "$1.part"
  mv "$1.part" "$1"
}
mkdir -p "$DATA" /etc/ringkv "/etc/systemd/system/ringkv@$PORT.service.d"
chown "$USER_NAME:" "$DATA"
chmod 750 "$DATA"
# Mark the pending restart first, so that an interruption causes a needless restart, not a missed one.
if [ -n "${CHANGED-}" ]; then touch "/etc/ringkv/$PORT.changed"; fi
replace "/etc/ringkv/$PORT.yaml" "$CONFIG"
replace "/etc/systemd/system/ringkv@$PORT.service.d/node.conf" "$UNIT"
systemctl daemon-reload
