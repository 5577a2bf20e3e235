#!/bin/sh
# Usage: reproduce.sh [SYSTEM...]
#
# Builds the packages of the current commit in two clones with different paths, umasks and time zones, and fails if
# they differ.
set -eu

root=$(cd "$(dirname "$0")/../../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

build() (
    umask "$2"
    git clone --quiet "$root" "$1"
    TZ=$3 make -C "$1" package SYSTEMS="$systems"
)
systems=$*
build "$work/a" 022 UTC
build "$work/another/clone" 077 Asia/Tokyo
diff "$work/a/dist/SHA256SUMS" "$work/another/clone/dist/SHA256SUMS"
echo "both builds have these checksums:"
cat "$work/a/dist/SHA256SUMS"
