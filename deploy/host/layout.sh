#!/bin/sh
# Replaces this host's copy of the cluster's layout record, with compare-and-swap.
#
#   CLUSTER   the name of the cluster
#   EXPECTED  the copy from which the new record was derived; empty if there was none
#   RECORD    the new record; empty deletes the copy
set -eu
: "${CLUSTER:?}" "${EXPECTED=}" "${RECORD=}"

file=/etc/ringkv/$CLUSTER.layout
found=$(cat "$file" 2>/dev/null || true)
[ "$found" != "$RECORD" ] || exit 0
if [ "$found" != "$EXPECTED" ]; then
  echo "another command has changed the layout since this one started" >&2
  exit 1
fi
if [ -z "$RECORD" ]; then
  rm -f "$file"
  rmdir /etc/ringkv 2>/dev/null || true
  exit 0
fi
mkdir -p /etc/ringkv
printf '%s\n' "$RECORD" >"$file.part"
sync "$file.part"
mv "$file.part" "$file"
sync /etc/ringkv
