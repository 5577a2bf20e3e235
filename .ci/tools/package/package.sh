#!/bin/sh
# Usage: package.sh DIR [SYSTEM...]
#
# Builds weir's packages in DIR: archives for Linux and macOS, .deb and .rpm packages for Linux, and a
# checksum file. SYSTEM is linux-amd64, linux-arm64, darwin-amd64 or darwin-arm64; the default is all four.
# WEIR_FORMATS selects the formats. Run `make build` first.
set -eu

mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
[ $# -gt 0 ] || set -- linux-amd64 linux-arm64 darwin-amd64 darwin-arm64
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
formats=${WEIR_FORMATS:-tar.gz deb rpm}
# The version includes the commit time, so that package managers treat a later build as an upgrade.
version=${WEIR_VERSION:-$("$root/bin/ops" version --short)+$(TZ=UTC git -C "$root" log -1 --date=format-local:%Y%m%d%H%M --format=%cd)}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for system; do
    os=${system%-*} arch=${system#*-}
    name=weir-$version-$system
    "$here/stage.sh" "$os" "$arch" "$work/$name"
    for format in $formats; do
        case $format-$os in
        tar.gz-*) # fix the order, owners and timestamps to make the archive reproducible
            tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mtime="$(git -C "$root" log -1 --format=%cI)" \
                -czf "$out/$name.tar.gz" "$name"
            echo "$out/$name.tar.gz"
            ;;
        *-linux)
            (cd "$here" && VERSION=$version ARCH=$arch STAGED=$work/$name go tool nfpm package --packager "$format" --target "$out/")
            ;;
        esac
    done
    rm -rf "${work:?}/$name"
done
(cd "$out" && sha256sum weir[-_]*.* | sort -k 2 >SHA256SUMS)
echo "$out/SHA256SUMS"
