#!/bin/sh
# Unpacks a release next to the installed ones. It is unpacked into a temporary directory and then
# renamed, so a partial installation is never used.
#
#   PACKAGE  the path of the uploaded archive
#   SHA256   its checksum
#   VERSION  its version
set -eu
: "${PACKAGE:?}" "${SHA256:?}" "${VERSION:?}"

trap 'rm -f "$PACKAGE"' EXIT
echo "$SHA256  $PACKAGE" | sha256sum -c --status || {
  echo "the package was corrupted during the upload; try again" >&2
  exit 1
}
mkdir -p /opt/ringkv
part=$(mktemp -d "/opt/ringkv/.$VERSION.XXXXXX")
trap 'rm -rf "$PACKAGE" "$part"' EXIT
# On a full disk tar reports an error for every file, so show only the first lines.
output=$(tar -xzf "$PACKAGE" -C "$part" --no-same-owner 2>&1) || {
  echo "the package cannot be unpacked: it is damaged, or the disk of /opt is full" >&2
  echo "$output" | head -n 2 >&2
  exit 1
}
# The archive may have a single top-level directory.
top=$part
[ -d "$top/dist" ] || top=$(dirname "$(ls -d "$part"/*/dist)")
[ -f "$top/dist/cli/kvd.js" ] || {
  echo "the package has no dist/cli/kvd.js" >&2
  exit 1
}
# The manifest also detects a package that was damaged before the upload.
if [ -f "$top/MANIFEST" ] && ! (cd "$top" && sha256sum --check --strict --quiet MANIFEST >&2); then
  echo "the package is damaged; download or build it again" >&2
  exit 1
fi
chmod 755 "$top"
rm -rf "/opt/ringkv/$VERSION"
mv "$top" "/opt/ringkv/$VERSION"
sync -f /opt/ringkv 2>/dev/null || sync
