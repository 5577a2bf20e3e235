#!/bin/sh
# Usage: sdks.sh DIR
#
# Builds the provider's SDKs in DIR: a package for npm, and a source archive for pip. Both have the provider's version, because
# an SDK requests the plugin with its own version. It also archives the Go module testcluster. The same commit gives the same bytes.
set -eu

mkdir -p "$1"
out=$(cd "$1" && pwd)
root=$(cd "$(dirname "$0")/../../.." && pwd)
schema=$root/infra/provider/schema.json
version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$schema")
pulumi=$(go -C "$root" list -m -f '{{.Version}}' github.com/pulumi/pulumi/sdk/v3)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# archive DIRECTORY NAME
archive() {
    cp "$root/LICENSE" "$1/"
    tar --sort=name --format=gnu --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
        --mtime="@$(git -C "$root" log -1 --format=%ct)" -czf "$out/$2" "$1"
    echo "$out/$2"
}

"$root/.ci/tools/package/testcluster.sh" weir-testcluster
archive weir-testcluster "weir-testcluster-$version.tar.gz"

go build -C "$root/.ci/tools/sdkgen" -ldflags '-s -w' -o "$root/bin/sdkgen" .
"$root/bin/sdkgen" python "pulumi_weir-$version" <"$schema"
archive "pulumi_weir-$version" "pulumi_weir-$version.tar.gz"

"$root/bin/sdkgen" nodejs source <"$schema"
npm install --prefix . --loglevel=error --prefer-offline --ignore-scripts --no-audit --no-fund "@pulumi/pulumi@${pulumi#v}" typescript@6.0.3 @types/node@26.6.13 >&2
node_modules/.bin/tsc --project source --outDir package --skipLibCheck --sourceMap false
cp source/package.json package/
archive package "pulumi-weir-$version.tgz"
