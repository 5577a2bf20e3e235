# Reads from a backup directory, with the arguments ACTION PATH LIMIT. The first byte of the output is 1 if PATH exists, and
# otherwise 0. At most LIMIT bytes follow.
set -eu
owner=
run() {
    if [ -n "$owner" ]; then setpriv --reuid="${owner%:*}" --regid="${owner#*:}" --clear-groups -- "$@"; else "$@"; fi
}
# accessible PATH succeeds if PATH is readable or certainly missing. It sets $visible to PATH or its nearest visible parent.
accessible() {
    visible=$1
    until run test -e "$visible" || [ "$visible" = / ] || [ "$visible" = . ]; do visible=$(dirname -- "$visible"); done
    if [ "$visible" = "$1" ]; then run test -r "$1"; else run test -x "$visible" || run test -f "$visible"; fi
}
if ! accessible "$2"; then # an NFS export with root_squash denies root, but not the owner
    owner=$(stat -L -c %u:%g -- "$visible")
    if ! accessible "$2" 2>/dev/null; then
        echo "$2: permission denied, both for root and for user ${owner%:*}" >&2
        exit 1
    fi
fi
if [ "$1" = list ] && run test -d "$2"; then
    printf 1
    run ls -1 -- "$2"
elif [ "$1" = get ] && run test -f "$2" && run test ! -L "$2"; then
    printf 1
    run head -c "$3" -- "$2"
else
    printf 0
fi
