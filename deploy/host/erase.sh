#!/bin/sh
# Deletes stopped nodes and their data. Unrelated files in a data directory are kept.
#
#   NODES    PORT:DATA_DIRECTORY of each node
#   CLUSTER  the id of the cluster that the data must belong to
set -eu
: "${NODES:?}" "${CLUSTER:?}"

for node in $NODES; do
  port=${node%%:*}
  data=${node#*:}
  if systemctl is-active --quiet "ringkv@$port"; then
    echo "the node on port $port is still running; it was not deleted" >&2
    exit 1
  fi
  systemctl disable --quiet "ringkv@$port" 2>/dev/null || true
  # A removed node exits with an error code, which leaves its unit failed.
  systemctl reset-failed "ringkv@$port" 2>/dev/null || true
  if [ -f "$data/node.json" ]; then
    cluster=$(sed -n 's/.*"clusterId": *"\([^"]*\)".*/\1/p' "$data/node.json")
    if [ "${cluster:-$CLUSTER}" != "$CLUSTER" ]; then
      echo "$data belongs to cluster $cluster; it was not deleted" >&2
      exit 1
    fi
  fi
  rm -rf "$data/raft" "$data/kv" "$data/tls" "$data/tls.new"
  # Delete node.json last, because it identifies the owner of the directory.
  rm -f "$data/LOCK" "$data/contacts.json" "$data/revoked.json" "$data"/*.json.new "$data/node.json"
  rmdir "$data" 2>/dev/null || true
  rm -rf "/etc/ringkv/$port.tls" "/etc/ringkv/.$port.tls."* "/etc/systemd/system/ringkv@$port.service.d"
  rm -rf "/var/cache/ringkv/$port"
  rm -f "/etc/ringkv/$port.changed" "/etc/ringkv/$port.mount" "/etc/ringkv/$port.yaml"
done
# Uninstall RingKV when the host has no nodes left.
if ! ls /etc/ringkv/*.yaml >/dev/null 2>&1; then
  rm -rf /opt/ringkv /etc/systemd/system/ringkv@.service /etc/systemd/system/ringkv@.service.d
  rm -rf /etc/systemd/system/system-ringkv.slice.d
  rmdir /etc/ringkv /var/cache/ringkv 2>/dev/null || true
fi
systemctl daemon-reload
