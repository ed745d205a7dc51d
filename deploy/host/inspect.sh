#!/bin/sh
# Reports what is installed and running on a host, without changing it. File contents are printed in
# base64, or as "-" if the file is missing or empty.
#
#   NODES  PORT:DATA_DIRECTORY of each node
set -u
: "${NODES:?}"

file() { if [ -s "$1" ]; then base64 -w0 "$1"; else printf -- -; fi; }

for program in /opt/ringkv/*/dist/cli/kvd.js; do
  [ -e "$program" ] || continue
  version=${program#/opt/ringkv/}
  version=${version%%/*}
  [ ! -L "/opt/ringkv/$version" ] || continue
  echo "version $version"
  # The name of the directory is only a label. The manifest tells what it contains.
  echo "build $version $(file "/opt/ringkv/$version/package.json")"
done
# use.sh sets the link before it installs the unit. If it was interrupted there, it must run again.
has_unit() { [ -s /etc/systemd/system/ringkv@.service ] || systemctl is-active --quiet 'ringkv@*'; }
if [ -L /opt/ringkv/current ] && has_unit; then echo "current $(readlink /opt/ringkv/current)"; fi
# Prints the version that a node is running, which differs from "current" until the node restarts.
running() {
  pid=$(systemctl show --property MainPID --value "ringkv@$1" 2>/dev/null)
  tr '\0' '\n' 2>/dev/null <"/proc/${pid:-0}/cmdline" | sed -n 's|^/opt/ringkv/\([^/]*\)/dist/cli/kvd.js$|\1|p'
}
for node in $NODES; do
  port=${node%%:*}
  echo "running $port $(running "$port")"
  echo "state $port $(systemctl is-active "ringkv@$port" 2>/dev/null || true)"
  echo "substate $port $(systemctl show --property SubState --value "ringkv@$port" 2>/dev/null)"
  echo "config $port $(file "/etc/ringkv/$port.yaml")"
  echo "unit $port $(file "/etc/systemd/system/ringkv@$port.service.d/node.conf")"
  echo "identity $port $(file "${node#*:}/node.json")"
  # A certificate without its private key counts as missing.
  if [ -s "/etc/ringkv/$port.tls/node.key" ]; then
    echo "ca $port $(file "/etc/ringkv/$port.tls/ca.crt")"
    echo "certificate $port $(file "/etc/ringkv/$port.tls/node.crt")"
  fi
  if [ -e "/etc/ringkv/$port.changed" ]; then echo "changed $port yes"; fi
done
