#!/bin/sh
# Usage: package.sh DIR [SYSTEM...]
#
# Builds weir's packages in DIR: archives for Linux and macOS, .deb and .rpm packages for Linux, a Pulumi plugin archive
# and a CycloneDX SBOM for each system, and a checksum file. The same commit and tags, Go release, JDK and gzip give the same bytes.
# An SBOM lists the programs and their Go modules. It omits Kafka and the other software that weir downloads later,
# which the lock files in provision/release/locks pin.
# SYSTEM is linux-amd64, linux-arm64, darwin-amd64 or darwin-arm64; the default is all four.
# WEIR_FORMATS selects the formats. Run `make build` first.
set -eu

mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
[ $# -gt 0 ] || set -- linux-amd64 linux-arm64 darwin-amd64 darwin-arm64
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
formats=${WEIR_FORMATS:-tar.gz plugin deb rpm cdx.json}
version=$(cd "$root" && "$here/version.sh")
# Without a tag, the version includes the commit time, so that package managers treat a later build as an upgrade.
: "${version:=$("$root/bin/ops" version --short)+$(TZ=UTC git -C "$root" log -1 --date=format-local:%Y%m%d%H%M --format=%cd)}"
provider=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$root/infra/provider/schema.json")
SOURCE_DATE_EPOCH=$(git -C "$root" log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for system; do
    os=${system%-*} arch=${system#*-}
    name=weir-$version-$system
    "$here/stage.sh" "$os" "$arch" "$work/$name"
    # Otherwise, the modes would depend on the checkout's umask, and the timestamps on the time of the build.
    chmod -R u=rwX,go=rX "$work/$name"
    find "$work/$name" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
    for format in $formats; do
        case $format-$os in
        tar.gz-*)
            tar -C "$work" --sort=name --format=gnu --owner=0 --group=0 --numeric-owner -czf "$out/$name.tar.gz" "$name"
            echo "$out/$name.tar.gz"
            ;;
        plugin-*)
            # Pulumi's name for the archive has the provider's version, which does not follow weir's.
            plugin=$out/pulumi-resource-weir-v$provider-$system.tar.gz
            tar -C "$work/$name/lib/weir" --dereference --sort=name --format=gnu --owner=0 --group=0 --numeric-owner \
                -czf "$plugin" jobs pulumi-resource-weir
            echo "$plugin"
            ;;
        cdx.json-*)
            go run -C "$here" ./sbom "$version" "$work/$name" >"$out/$name.cdx.json"
            echo "$out/$name.cdx.json"
            ;;
        *-linux)
            (cd "$here" && VERSION=$version ARCH=$arch STAGED=$work/$name go tool nfpm package --packager "$format" --target "$out/")
            ;;
        esac
    done
    rm -rf "${work:?}/$name"
done
(cd "$out" && sha256sum -- *weir[-_]*.* | sort -k 2 >SHA256SUMS)
echo "$out/SHA256SUMS"
