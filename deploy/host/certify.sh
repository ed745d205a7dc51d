#!/bin/sh
# Installs the TLS files of nodes. All three files are replaced atomically, by switching a symbolic
# link. A running node reloads them without a restart.
#
#   PORTS                 the gRPC ports of the nodes, or NAME.backup for the backup service
#   USER_NAME             the system user that runs the nodes
#   CA, CERTIFICATE, KEY  the contents of the files
set -eu
: "${PORTS:?}" "${USER_NAME:?}" "${CA:?}" "${CERTIFICATE:?}" "${KEY:?}"

mkdir -p /etc/ringkv
umask 077
cd /etc/ringkv
for port in $PORTS; do
  part=$(mktemp -d ".$port.tls.XXXXXX")
  printf '%s' "$CA" >"$part/ca.crt"
  printf '%s' "$CERTIFICATE" >"$part/node.crt"
  printf '%s' "$KEY" >"$part/node.key"
  chown -R "$USER_NAME:" "$part"
  sync "$part"/* "$part"
  ln -s "$part" "$part.link"
  mv -T "$part.link" "$port.tls"
  # Remove the previous files, and leftovers of interrupted runs.
  for other in ".$port.tls."*; do
    if [ "$other" != "$part" ]; then rm -rf "$other"; fi
  done
done
