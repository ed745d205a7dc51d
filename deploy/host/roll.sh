#!/bin/sh
# Restarts nodes together, optionally with another version. The whole restart is one script that
# ignores hangups, so the nodes start again even if the SSH connection is lost.
#
#   PORTS      the gRPC ports of the nodes
#   VERSION    the version to switch to; empty keeps the current one
#   USER_NAME  the system user that runs the nodes
#   NO_START   not empty to leave the nodes stopped
set -u
: "${PORTS:?}" "${VERSION=}" "${USER_NAME:?}" "${NO_START=}"
trap '' HUP PIPE

set --
for port in $PORTS; do set -- "$@" "ringkv@$port"; done

status=0
systemctl stop "$@" || status=1
if [ -n "$VERSION" ]; then
  # install.sh has left another build of an installed version aside while the nodes were running.
  staged=/opt/ringkv/.$VERSION.staged
  if [ -d "$staged" ]; then
    rm -rf "$staged.old"
    mv "/opt/ringkv/$VERSION" "$staged.old"
    mv -T "$staged" "/opt/ringkv/$VERSION" || status=1
    rm -rf "$staged.old"
  fi
  export VERSION USER_NAME
  sh "/opt/ringkv/$VERSION/deploy/host/use.sh" || status=1
fi
[ -z "$NO_START" ] || exit "$status"
# Re-enable nodes that an administrator had stopped, so that they also start at boot.
systemctl enable --quiet "$@"
# Forget earlier crashes. This fails for a unit that systemd has unloaded, which has none.
systemctl reset-failed "$@" 2>/dev/null
systemctl start --no-block "$@" || status=1
# The nodes have reread their configuration: clear the markers that configure.sh set.
for port in $PORTS; do rm -f "/etc/ringkv/$port.changed"; done

# Delete old versions. Keep the current one, the previous one for rollback, and any still in use.
cd /opt/ringkv || exit
for version in *; do
  case $version in "$(readlink current)" | "$(readlink previous)") continue ;; esac
  if [ -L "$version" ] || grep -qs "/opt/ringkv/$version/" /proc/[0-9]*/cmdline; then continue; fi
  rm -rf "$version"
done
exit "$status"
