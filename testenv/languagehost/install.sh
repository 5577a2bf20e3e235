#!/bin/sh
# Usage: install.sh BUILD_COMMAND...
#
# Builds weir's language host into bin, unless the Pulumi CLI can find Pulumi's own: on the PATH, or next to itself.
set -eu
name=pulumi-language-go
PATH=$PWD/bin:$PATH

is_ours() { go version -m "$1" 2>/dev/null | grep -q weir/testenv/languagehost; }

dirs=$PATH:$(dirname "$(readlink -f "$(command -v pulumi)")")
IFS=:
for dir in $dirs; do
    if [ -x "$dir/$name" ] && ! is_ours "$dir/$name"; then
        ! is_ours "bin/$name" || rm "bin/$name" # it would take precedence
        exit 0
    fi
done
env "$@" -o "bin/$name" ./testenv/languagehost
