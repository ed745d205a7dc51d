#!/bin/sh
# Manages the backup service of a cluster. No action deletes anything in a repository.
#
#   CLUSTER  the name of the cluster
#   ACTION   inspect    reports its state, and nothing if it is not installed
#            install    writes UNIT, SETTINGS, ENDPOINTS, CREDENTIALS, KEY and S3_CA, of which the
#                       last three may be empty, and prepares the repository DIRECTORY, if any
#            endpoints  writes only ENDPOINTS
#            start, restart, stop, remove
set -eu
: "${CLUSTER:?}" "${ACTION:?}"
# An action must not end halfway if the SSH connection is lost.
trap '' HUP PIPE

user=ringkv-backup
unit=ringkv-backup-$CLUSTER.service
unit_file=/etc/systemd/system/$unit
files=/etc/ringkv/$CLUSTER.backup

refuse() {
  echo "$1" >&2
  exit 1
}

# Atomically replaces file $1 with text $2, owner $3 and mode $4. Empty text deletes it.
replace() {
  rm -f "$1.part"
  if [ -z "$2" ]; then
    rm -f "$1"
    return
  fi
  (umask 077 && printf '%s' "$2" >"$1.part")
  chown "$3:" "$1.part"
  chmod "$4" "$1.part"
  sync "$1.part"
  mv "$1.part" "$1"
}

inspect() {
  [ -d "$files" ] || return 0
  report() { echo "$1 $(base64 -w0)"; }
  digest() { if [ -f "$2" ]; then sha256sum <"$2" | cut -c-64 | report "$1"; fi; }
  digest UNIT "$unit_file"
  digest ENDPOINTS "$files/endpoints"
  digest CREDENTIALS "$files/credentials"
  digest KEY "$files/key"
  digest S3_CA "$files/s3-ca.crt"
  for name in settings.json changed stopped; do
    if [ -f "$files/$name" ]; then report "$name" <"$files/$name"; fi
  done
  if [ -s "$files.tls/node.key" ]; then
    report ca <"$files.tls/ca.crt"
    report certificate <"$files.tls/node.crt"
  fi
  readlink /opt/ringkv/current | report current
  shown=$(systemctl show --property ActiveState,SubState,NRestarts,Job,StatusText,MainPID "$unit")
  echo "$shown" | report unit
  pid=$(echo "$shown" | sed -n 's/^MainPID=//p')
  tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" |
    sed -n 's|^/opt/ringkv/\([^/]*\)/dist/cli/kvctl.js$|\1|p' | report running
  if ! echo "$shown" | grep -qx ActiveState=active; then
    journalctl --sync || true
    journalctl --unit "$unit" --lines 200 --no-pager --output cat | report journal
  fi
}

as_user() { setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; }

# On a mount with root_squash, root has fewer rights than the service's user.
as_either() { as_user "$@" 2>/dev/null || "$@"; }

is_usable() {
  as_user test -r "$real" -a -w "$real" -a -x "$real" &&
    as_user test ! -e "$real/repository.json" -o -r "$real/repository.json"
}

refuse_access() {
  refuse "$user cannot write to $DIRECTORY, and root cannot change that, as on a mount with root_squash; on the file server, create the directory and give it and its files to uid $(id -u "$user") and gid $(id -g "$user")"
}

# Creates directory $real, or hands an existing repository over to the service's user.
own_directory() {
  parent=$(dirname "$real")
  as_either test -d "$parent" ||
    refuse "$parent does not exist or is closed to $user (uid $(id -u "$user")); create or mount it"
  created=
  if ! as_either test -e "$real"; then
    as_either mkdir -m 700 "$real" || refuse_access
    created=yes
  fi
  [ "$(as_either stat -c %U "$real")" != "$user" ] || return 0
  if ! as_either test -f "$real/repository.json" && [ -n "$(as_either ls -A "$real")" ]; then
    refuse "$DIRECTORY is not a backup repository and is not empty; use a subdirectory"
  fi
  # This changes the directory itself last, so an interrupted run is repeated. A mount that refuses
  # it may still grant access by group, or map all users to one.
  if chown -R "$user:" "$real" 2>/dev/null || is_usable; then return; fi
  [ -z "$created" ] || as_either rmdir "$real"
  refuse_access
}

prepare_directory() {
  real=$(realpath -m "$DIRECTORY")
  case $real/ in
    /opt/ringkv/* | /etc/ringkv/* | /tmp/* | /var/tmp/* | /run/* | *[!A-Za-z0-9._/-]*)
      refuse "$DIRECTORY leads to $real, which cannot hold a repository"
      ;;
  esac
  for target in $(findmnt --fstab --noheadings --raw --output TARGET 2>/dev/null); do
    case $real/ in
      "$target"/*) mountpoint -q "$target" || refuse "$target is in /etc/fstab but is not mounted; mount it" ;;
    esac
  done
  own_directory
  # systemd builds the sandbox as root, so it needs a path that root can reach.
  inside=$DIRECTORY
  while [ ! -e "$real" ]; do
    real=$(dirname "$real")
    inside=$(dirname "$inside")
  done
  case $DIRECTORY:$real in
    /home/* | /root/*) sandbox=BindPaths=$real:$inside ;;
    *:/home/* | *:/root/*) sandbox=BindPaths=$real ;;
    *) sandbox=ReadWritePaths=$real ;;
  esac
  sandbox=$(printf '%s\n' '[Unit]' "RequiresMountsFor=$real" '[Service]' "$sandbox")
}

install_service() {
  : "${UNIT:?}" "${SETTINGS:?}" "${ENDPOINTS:?}" "${CREDENTIALS=}" "${KEY=}" "${S3_CA=}" "${DIRECTORY=}"
  [ -d /opt/ringkv/current ] || refuse "RingKV is not installed on this host; add its nodes first"
  id "$user" >/dev/null 2>&1 ||
    useradd --system --user-group --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin "$user"
  sandbox=
  [ -z "$DIRECTORY" ] || prepare_directory
  mkdir -p "$files" "$unit_file.d"
  # Mark the pending restart first, and write the settings last, so that an interruption is noticed.
  echo yes >"$files/changed"
  rm -f "$files/settings.json"
  # systemd reads the credentials as root, and passes them in the environment.
  replace "$files/credentials" "$CREDENTIALS" root 600
  replace "$files/key" "$KEY" "$user" 400
  replace "$files/s3-ca.crt" "$S3_CA" root 644
  replace "$files/endpoints" "$ENDPOINTS" root 644
  replace "$unit_file.d/repository.conf" "$sandbox" root 644
  replace "$unit_file" "$UNIT" root 644
  replace "$files/settings.json" "$SETTINGS" root 644
  systemctl daemon-reload
}

halt() {
  [ ! -f "$unit_file" ] || systemctl stop "$unit"
  # Forget earlier failures. This fails for a unit that systemd has unloaded, which has none.
  systemctl reset-failed "$unit" 2>/dev/null || true
}

case $ACTION in
  inspect) inspect ;;
  install) install_service ;;
  endpoints)
    echo yes >"$files/changed"
    replace "$files/endpoints" "${ENDPOINTS:?}" root 644
    ;;
  start | restart)
    rm -f "$files/stopped"
    systemctl enable --quiet "$unit"
    if [ "$ACTION" = start ] && systemctl is-active --quiet "$unit"; then exit; fi
    halt
    systemctl start --no-block "$unit"
    rm -f "$files/changed"
    ;;
  stop)
    echo yes >"$files/stopped"
    systemctl disable --quiet "$unit"
    halt
    ;;
  remove)
    systemctl disable --quiet "$unit" 2>/dev/null || true
    halt
    rm -rf "$unit_file" "$unit_file.d" "$files.tls" "/etc/ringkv/.$CLUSTER.backup.tls."*
    # Last, because this directory shows that the service is installed.
    rm -rf "$files"
    rmdir /etc/ringkv 2>/dev/null || true
    systemctl daemon-reload
    ;;
  *) refuse "unknown action $ACTION" ;;
esac
