# Reads from a backup directory, with the arguments ACTION PATH LIMIT. The first byte of the output is 1 if PATH exists, and
# otherwise 0. At most LIMIT bytes follow.
set -eu
if [ "$1" = list ] && [ -d "$2" ]; then
    printf 1
    ls -1 -- "$2"
elif [ "$1" = get ] && [ -f "$2" ] && [ ! -L "$2" ]; then
    printf 1
    head -c "$3" -- "$2"
else
    printf 0
fi
