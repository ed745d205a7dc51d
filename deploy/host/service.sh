#!/bin/sh
# Starts, stops or restarts nodes. On failure, prints the node's last log lines.
#
#   ACTION  start, stop or restart
#   PORTS   the gRPC ports of the nodes
set -u
: "${ACTION:?}" "${PORTS:?}"

explain() {
  journalctl --unit "$1" --lines 10 --no-pager --output cat >&2
  exit 1
}

for port in $PORTS; do
  unit=ringkv@$port
  # A node starts at boot unless an administrator has stopped it.
  if [ "$ACTION" = stop ]; then
    systemctl disable --quiet "$unit"
    systemctl stop "$unit" || explain "$unit"
  else
    systemctl enable --quiet "$unit"
    # Do not wait for readiness, which depends on the other nodes.
    systemctl "$ACTION" --no-block "$unit" || explain "$unit"
    # The node has reread its configuration: clear the marker that configure.sh set.
    rm -f "/etc/ringkv/$port.changed"
  fi
done
[ "$ACTION" != stop ] || exit 0

# A node that cannot start usually exits immediately, so poll for about three seconds.
polls=0
while [ "$polls" -lt 15 ]; do
  waiting=
  for port in $PORTS; do
    case $(systemctl is-active "ringkv@$port") in
      active) ;;
      failed) explain "ringkv@$port" ;;
      *) waiting=yes ;;
    esac
  done
  [ -n "$waiting" ] || break
  sleep 0.2
  polls=$((polls + 1))
done
