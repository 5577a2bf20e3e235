# Recreates the replica directories "$@" of the running broker in $unit, if they are missing. It needs the functions of the unit's files.sh.
#
# Kafka opens a segment's time index only when it needs it. In an empty directory, it would create an empty one, date the deleted segment
# to 1970, and halt while it expires that segment. Each segment therefore gets an index with one entry, which is far in the future.
# The next start deletes those indexes, because they have no segments.
set -e
cd /
{
  as_user find "/proc/${pid:?}/fd" -lname '*[0-9].log (deleted)' -printf 'segment %l\n' 2>/dev/null || :
  printf 'replica %s\n' "$@"
} | awk -F / '
  /^segment / { split($NF, name, "."); offsets[$(NF - 1)] = offsets[$(NF - 1)] " " name[1] }
  /^replica / && !seen[$0]++ { print substr($0, 9); print offsets[$NF] }
' | while IFS= read -r dir && read -r offsets; do
  if [ ! -e "$dir" ]; then (cd "${dir%/*}/" && as_user mkdir -m 750 -- "${dir##*/}"); fi
  if [ -z "$offsets" ] || [ ! -d "$dir" ]; then continue; fi
  # The indexes are also missing if the directory was emptied, or if an earlier run was interrupted.
  # shellcheck disable=SC2016,SC2086 # a script, and a list of numbers
  (cd "$dir" && as_user sh -ec 'for offset do
    if [ ! -w . ] || [ -e "$offset.log" ] || [ -s "$offset.timeindex" ]; then continue; fi
    printf "\0\0\177\0\0\0\0\0\0\0\0\0" 1<>"$offset.timeindex"
  done' sh $offsets)
done
