# Recreates the replica directories "$@" of the running broker in $unit, if they are missing. It needs the functions of the unit's files.sh.
#
# Kafka opens a segment's time index only when it needs it. In an empty directory, it would create an empty one, date the deleted segment
# to 1970, and halt while it expires that segment. Each segment therefore gets an index with one entry, which is far in the future.
# The next start deletes those indexes, because they have no segments.
set -e
cd /
segments=$(as_user find "/proc/${pid:?}/fd" -lname '*[0-9].log (deleted)' -printf '%l\n' 2>/dev/null | sort)
for dir do
  if [ -e "$dir" ]; then continue; fi
  offsets=$(printf '%s\n' "$segments" | replica=${dir##*/} awk -F / 'NF > 1 && $(NF - 1) == ENVIRON["replica"] { sub(/\..*/, "", $NF); print $NF }')
  mkdir -m 750 -- "$dir"
  chown -h --reference="${dir%/*}/" -- "$dir"
  # shellcheck disable=SC2016,SC2086 # a script, and a list of numbers
  (cd "$dir" && as_user sh -ec 'for offset do printf "\0\0\177\0\0\0\0\0\0\0\0\0" 1<>"$offset.timeindex"; done' sh $offsets)
done
