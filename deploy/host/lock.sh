#!/bin/sh
# The host's deployment lock, which stops administrators from making concurrent changes. The lock is
# a lease: it expires unless it is renewed, and a reboot releases it. Prints "held", or "busy"
# followed by the description of the current holder.
#
#   ACTION  take (acquire or renew), seize (acquire even if held) or release
#   TOKEN   a unique id of the caller
#   HOLDER  a one-line description of the caller, shown to other administrators
#   LIFE    the duration of the lease, in seconds
set -eu
: "${ACTION:?}" "${TOKEN:?}" "${HOLDER:?}" "${LIFE:?}"

lock=/run/ringkv-deploy
exec 9>"$lock.guard"
flock 9
# Use the uptime, which is monotonic, rather than the wall clock.
now=$(cut -d. -f1 /proc/uptime)
if [ -s "$lock" ] && [ "$ACTION" != seize ]; then
  {
    read -r owner
    read -r end
    read -r holder
  } <"$lock"
  if [ "$owner" != "$TOKEN" ] && [ "$end" -gt "$now" ]; then
    echo "busy $holder"
    exit
  fi
fi
if [ "$ACTION" = release ]; then
  rm -f "$lock"
else
  printf '%s\n' "$TOKEN" "$((now + LIFE))" "$HOLDER" >"$lock"
fi
echo held
