#!/bin/sh
# Unpacks a release next to the installed ones. It is unpacked into a temporary directory and then
# renamed, so a partial installation, or one that cannot run on this host, is never used.
#
#   PACKAGE  the path of the uploaded archive; if unset, only tests the installed version
#   SHA256   its checksum
#   VERSION  its version
#   STAGED   not empty if nodes may run from another build of this version; roll.sh then replaces it
set -eu
: "${VERSION:?}" "${STAGED=}"

staged=/opt/ringkv/.$VERSION.staged
rm -rf "$staged"

# Starts kvd of the installation in $1, which loads the storage engine. The PATH is systemd's.
try_kvd() {
  output=$(env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    NODE_DISABLE_COMPILE_CACHE=1 "$1/deploy/host/run.sh" kvd --version 2>&1) || {
    echo "kvd $VERSION does not run on this host; no node was changed" >&2
    echo "$output" | head -n 10 >&2
    exit 1
  }
}
if [ -z "${PACKAGE-}" ]; then
  try_kvd "/opt/ringkv/$VERSION"
  exit
fi

: "${SHA256:?}"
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
try_kvd "$top"
chmod 755 "$top"
target=/opt/ringkv/$VERSION
if [ -n "$STAGED" ]; then target=$staged; fi
rm -rf "$target"
mv "$top" "$target"
sync -f /opt/ringkv 2>/dev/null || sync
