# Deletes the replica directories in "$@" while $unit is stopped. Each is first renamed to a name that Kafka deletes at
# startup, so an interruption never leaves a replica with missing segments.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
case $(systemctl show --property=ActiveState --value -- "${unit:?}") in
inactive | failed) ;;
*) echo "$unit is not stopped" >&2; exit 1 ;;
esac
for replica do
  case ${replica##*/} in __cluster_metadata-*) echo "$replica is the metadata log" >&2; exit 1 ;; esac
done
for replica do
  shift
  read -r id </proc/sys/kernel/random/uuid
  marked=${replica%/*}/weir-freed-0.$(printf %s "$id" | tr -d -)-delete
  if ! mv -T -- "$replica" "$marked"; then
    # The rename may need a free block. Emptying the newest segment only truncates the log.
    newest=$(find "$replica" -maxdepth 1 -name '*.log' -size +0c | sort | tail -n 1)
    : >"$newest"
    mv -T -- "$replica" "$marked"
  fi
  sync "${replica%/*}/"
  set -- "$@" "$marked"
done
rm -rf -- "$@"
