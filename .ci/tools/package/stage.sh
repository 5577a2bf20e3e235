#!/bin/sh
# Usage: stage.sh OS ARCH DIR
#
# Stages an installation in DIR, with the same layout as /usr: bin/ops, shell completions, man pages, the starter project, and
# lib/weir, which contains the programs that ops runs or uploads to machines. Run `make build` first.
set -eu
umask 022 # the installation must be readable by all users

os=$1 arch=$2 dir=$3
root=$(cd "$(dirname "$0")/../../.." && pwd)
cd "$root"

mkdir -p "$dir/bin" "$dir/lib/weir/jobs" "$dir/share/doc/weir"
version=$(.ci/tools/package/version.sh)
GOOS=$os GOARCH=$arch go build -ldflags "-s -w${version:+ -X weir/provision/workstation/programs.Version=$version}" -o "$dir/bin/ops" ./ops
ln -sf ops "$dir/bin/weir" # an alias, because an unrelated program is also called ops
# Under these names, ops acts as the provider and as the program that the Pulumi CLI runs.
ln -sf ../../bin/ops "$dir/lib/weir/pulumi-resource-weir"
ln -sf ../../bin/ops "$dir/lib/weir/weir-stack"
cp -R bin/jobs/. "$dir/lib/weir/jobs/"
cp -R README.md CONTRIBUTING.md SECURITY.md LICENSE docs "$dir/share/doc/weir/"
rm "$dir/share/doc/weir/docs/"*_test.go
mkdir -p "$dir/share/weir/starter"
cp -R docs/examples/starter/. "$dir/share/weir/starter/"
.ci/tools/package/testcluster.sh "$dir/share/weir/starter/testcluster"

# Man pages and completions are the same on every platform, so this host's ops generates them.
bin/ops man "$dir/share/man/man1" >/dev/null
write_completion() {
    mkdir -p "$dir/share/$2"
    bin/ops completion "$1" >"$dir/share/$2/$3"
}
write_completion bash bash-completion/completions ops
printf '. "${BASH_SOURCE%%/*}/ops"\ncomplete -o default -F __start_ops weir\n' >"$dir/share/bash-completion/completions/weir"
write_completion zsh zsh/site-functions _ops
write_completion fish fish/vendor_completions.d ops.fish
