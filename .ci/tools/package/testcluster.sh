#!/bin/sh
# Usage: testcluster.sh DIR
#
# Writes package testcluster to DIR as a Go module with the same import path. Unlike weir's module, it has no requirements and an old
# go line, so it changes no version in an application's go.mod.
set -eu

out=$1
root=$(cd "$(dirname "$0")/../../.." && pwd)
module=weir/ops/testcluster

# copy PACKAGE DIRECTORY
copy() {
    mkdir -p "$out/$2"
    for file in "$root/$1"/*.go; do
        case $file in *_test.go) continue ;; esac
        sed -E "s|^([[:space:]]+)\"weir/.*/([a-z]+)\"\$|\\1\"$module/internal/\\2\"|" "$file" >"$out/$2/${file##*/}"
    done
}

copy ops/testcluster .
copy ops/internal/tests/keeper internal/keeper
copy provision/workstation/programs internal/programs
printf 'module %s\n\ngo 1.21\n' "$module" >"$out/go.mod"
