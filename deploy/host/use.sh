#!/bin/sh
# Atomically makes an installed version the current one, and installs its systemd unit.
#
#   VERSION    the version to activate
#   USER_NAME  the system user that runs the nodes; created if missing
set -eu
: "${VERSION:?}" "${USER_NAME:?}"

id "$USER_NAME" >/dev/null 2>&1 ||
  useradd --system --user-group --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin "$USER_NAME"
# Atomically points the link /opt/ringkv/$1 at version $2.
set_link() {
  ln -s "$2" "/opt/ringkv/.$1.$$"
  mv -T "/opt/ringkv/.$1.$$" "/opt/ringkv/$1"
}
old=$(readlink /opt/ringkv/current || true)
if [ -n "$old" ] && [ "$old" != "$VERSION" ]; then set_link previous "$old"; fi
set_link current "$VERSION"
cp /opt/ringkv/current/deploy/host/ringkv@.service /etc/systemd/system/.ringkv.part
mv /etc/systemd/system/.ringkv.part /etc/systemd/system/ringkv@.service
# Restart backoff needs systemd 254. Older versions would warn about the unknown keys.
pauses=/etc/systemd/system/ringkv@.service.d/pauses.conf
if [ "$(systemctl --version | awk 'NR == 1 { print $2 }')" -ge 254 ]; then
  mkdir -p "${pauses%/*}"
  printf '%s\n' '[Service]' RestartSec=1 RestartSteps=6 RestartMaxDelaySec=60 >"$pauses"
else
  rm -f "$pauses"
fi
systemctl daemon-reload
