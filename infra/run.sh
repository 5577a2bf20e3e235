#!/bin/sh
# Pulumi's language host runs this script as the program. Its own build would lack the Makefile's settings, and would
# therefore compile every dependency a second time.
set -eu
root=$(CDPATH= cd -P "$(dirname "$0")/.." && pwd)
MAKEFLAGS= make --silent --no-print-directory -C "$root" bin/infra
exec "$root/bin/infra" "$@"
