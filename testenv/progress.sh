#!/bin/sh
# Usage: progress.sh ACTIVITY &
#
# Prints ACTIVITY and the elapsed time every 10 seconds, for steps that are silent for minutes on a fresh
# host. It ends when it is killed, or after the calling shell has exited.
elapsed=0
# Redirect sleep's output, so that it does not keep the caller's pipe open after this script is killed.
while sleep 10 >/dev/null 2>&1 && kill -0 "$PPID" 2>/dev/null; do
    elapsed=$((elapsed + 10))
    echo "still $1 ($elapsed s)"
done
