#!/bin/sh
# Starts, stops or restarts nodes, all at once. Does not wait for readiness, which depends on the
# other nodes.
#
#   ACTION  start, stop or restart
#   PORTS   the gRPC ports of the nodes
set -eu
: "${ACTION:?}" "${PORTS:?}"
# A restart must not end halfway if the SSH connection is lost.
trap '' HUP PIPE

set --
for port in $PORTS; do set -- "$@" "ringkv@$port"; done

# A node starts at boot unless an administrator has stopped it.
if [ "$ACTION" = stop ]; then systemctl disable --quiet "$@"; else systemctl enable --quiet "$@"; fi
if [ "$ACTION" = start ]; then
  # A start would wait for the delay that follows a crash.
  for unit; do
    case $(systemctl show --property SubState --value "$unit") in
      auto-restart*) systemctl stop "$unit" ;;
    esac
  done
else
  systemctl stop "$@"
fi
# Forget earlier crashes. This fails for a unit that systemd has unloaded, which has none.
systemctl reset-failed "$@" 2>/dev/null || true
[ "$ACTION" != stop ] || exit 0

for port in $PORTS; do
  # A node that starts rereads its configuration: clear the marker that configure.sh set.
  systemctl is-active --quiet "ringkv@$port" || rm -f "/etc/ringkv/$port.changed"
done
systemctl start --no-block "$@"
