# Deletes the replica directories in "$@" while $unit is stopped. Each is first renamed to a name that Kafka deletes at
# startup, so an interruption never leaves a replica with missing segments.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
for replica do
  case ${replica##*/} in __cluster_metadata-*) echo "$replica is the metadata log" >&2; exit 1 ;; esac
done
for replica do
  case $(systemctl show --property=ActiveState --value -- "${unit:?}") in
  inactive | failed) ;;
  *) echo "$unit is not stopped" >&2; exit 1 ;;
  esac
  if [ ! -e "$replica" ]; then continue; fi
  read -r id </proc/sys/kernel/random/uuid
  marked=${replica%/*}/weir-freed-0.$(printf %s "$id" | tr -d -)-delete
  # On a full XFS or ext4, the rename itself needs free blocks. Emptying the newest segment only truncates the log.
  until failure=$(mv -T -- "$replica" "$marked" 2>&1); do
    newest=$(find "$replica" -maxdepth 1 -name '*.log' -size +0c | sort | tail -n 1)
    case $failure in *'No space left on device') ;; *) newest= ;; esac
    if [ -z "$newest" ]; then printf '%s\n' "$failure" >&2; exit 1; fi
    : >"$newest"
  done
  sync "${replica%/*}/"
  rm -rf -- "$marked"
done
