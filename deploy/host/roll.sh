#!/bin/sh
# Restarts a node, optionally with another version. The whole restart is one script that ignores
# hangups, so the node starts again even if the SSH connection is lost.
#
#   PORT       the node's gRPC port
#   VERSION    the version to switch to; empty keeps the current one
#   USER_NAME  the system user that runs the nodes
set -u
: "${PORT:?}" "${VERSION=}" "${USER_NAME:?}"
trap '' HUP PIPE

status=0
systemctl stop "ringkv@$PORT" || status=1
if [ -n "$VERSION" ]; then
  export VERSION USER_NAME
  sh "/opt/ringkv/$VERSION/deploy/host/use.sh" || status=1
fi
# Re-enable a node that an administrator had stopped, so that it also starts at boot.
systemctl enable --quiet "ringkv@$PORT"
systemctl start --no-block "ringkv@$PORT" || status=1
# The node has reread its configuration: clear the marker that configure.sh set.
rm -f "/etc/ringkv/$PORT.changed"

# Delete old versions. Keep the current one, the previous one for rollback, and any still in use.
cd /opt/ringkv || exit
for version in *; do
  case $version in "$(readlink current)" | "$(readlink previous)") continue ;; esac
  if [ -L "$version" ] || grep -qs "/opt/ringkv/$version/" /proc/[0-9]*/cmdline; then continue; fi
  rm -rf "$version"
done
exit "$status"
