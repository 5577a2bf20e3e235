# Prints the record batches in $dir as gzip in base64, starting at the offset $from or shortly before it.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd "${dir:?}"

base_offset() { echo "${1%.log}" | sed 's/^0*\(.\)/\1/'; }
set -- *.log
while [ $# -gt 1 ] && [ "$(base_offset "$2")" -le "${from:?}" ]; do shift; done
first=$1 base=$(base_offset "$1")
shift

# An index entry is a relative offset and a position, and zeros follow the last one. An entry can be outdated after a truncation.
position=$(od -An -v -w8 -tu4 --endian=big "${first%.log}.index" 2>/dev/null |
  awk -v limit=$((from - base)) '$1 == 0 || $1 > limit { exit } { position = $2 } END { printf "%d", position }')
found=$(od -An -j "$position" -N 8 -td8 --endian=big "$first" 2>/dev/null | tr -d ' ')
if [ "${found:-0}" -le "$base" ] || [ "$found" -gt "$from" ]; then position=0; fi

# The pipeline would hide a failure to read.
{ { tail -c +$((position + 1)) "$first" && cat "$@" </dev/null; } || kill $$; } | gzip -1 | base64 -w 0
