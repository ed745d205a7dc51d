#!/bin/sh
# Runs a program of this installation, such as kvd, with the bundled Node.js or else the system's.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd -P)
program=$1
shift
node=$root/node/bin/node
[ -x "$node" ] || node=node
exec "$node" "$root/dist/cli/$program.js" "$@"
