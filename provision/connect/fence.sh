# Managed by weir. Fails if COMMAND finds that the worker is outdated, unless the file ADMITTED exists. If the check
# itself fails, the worker starts.
# Usage: sh fence.sh ADMITTED COMMAND...
admitted=$1
shift
[ ! -e "$admitted" ] || exit 0
timeout 60 "$@"
[ $? -ne 10 ] || [ -e "$admitted" ] || exit 1 # ops may have admitted it in the meantime
touch "$admitted" || true
