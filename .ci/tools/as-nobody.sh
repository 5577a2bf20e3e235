#!/bin/sh
# Usage: go test -exec as-nobody.sh
#
# Runs a test binary as an ordinary user, while go keeps using root's build cache. The checkout may be below a
# private directory, so the test gets a mount of it, in its own mount namespace.
set -eu
[ "$(id -u)" = 0 ] || exec "$@"

root=$(cd "$(dirname "$0")/../.." && pwd -P)
package=$(pwd -P)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
chmod 755 "$dir"
mkdir "$dir/weir"
install -d -o nobody "$dir/home"
binary=$dir/home/${1##*/}
ln "$1" "$binary" 2>/dev/null || cp "$1" "$binary"
shift
# These name root's directories, which the user cannot write to. Without them, programs use the user's home directory.
unset GOCACHE GOENV GOMODCACHE GOPATH GOTMPDIR
unset XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME XDG_RUNTIME_DIR XDG_STATE_HOME
# Root's PATH may have directories that the user cannot read.
unshare --mount sh -ec 'mount --bind "$1" "$2"; cd "$2$3"; shift 3; exec "$@"' sh "$root" "$dir/weir" "${package#"$root"}" \
    setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME="$dir/home" USER=nobody LOGNAME=nobody \
    PATH="$(go env GOROOT)/bin:/usr/local/bin:/usr/bin:/bin" "$binary" "$@"
