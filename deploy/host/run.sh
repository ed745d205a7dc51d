#!/bin/sh
# Runs a program of this installation, such as kvd, with the bundled Node.js or else the system's.
# The program takes over this process, and with it the process id and the signals.
set -eu
# PATH may have no other program, so this uses only what is built into the shell.
root=$(cd "${0%"${0##*/}"}../.." && pwd -P)
program=$1
shift
script=$root/dist/cli/$program.js
node=${KVD_NODE:-$root/node/bin/node}
[ -x "$node" ] || node=node
[ "$program" = kvd ] || exec "$node" "$script" "$@"

# kvd reopens its files on SIGHUP, which must not end this script while it waits for Node.js.
trap '' HUP
# V8's heap limit cannot change in a running process, so kvd first computes it from its settings.
if ! option=$(
  unset NODE_OPTIONS NODE_CHANNEL_FD
  KVD_PRINT_NODE_OPTIONS=1 "$node" "$script" "$@" 2>/dev/null </dev/null
); then
  option=
  if ! said=$("$node" --version 2>&1); then
    cause=$(printf '%s\n' "$said" | { read -r line && printf %s "$line"; })
    echo "kvd: unsupported system: Node.js does not start ($cause); kvd needs Linux on x86-64 or arm64, with glibc 2.34 or later and libatomic" >&2
    exit 77
  fi
fi
# An administrator's own limit takes precedence.
case ${NODE_OPTIONS:-} in *max?old?space?size*) option= ;; esac
# Large buffers do not grow glibc's heap, where they would stay resident after a burst.
export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_:-131072}"
# Lets the threads reuse what the others have freed.
export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"
# After a few idle seconds, V8's memory reducer would discard most of the optimized code.
exec "$node" --no-memory-reducer ${option:+"$option"} "$script" "$@"
