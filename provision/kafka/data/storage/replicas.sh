# Prints "PATH BYTES" with the size of the segments in each subdirectory of the log directories in "$@". A segment counts only
# with its allocated blocks, because a preallocated one is a sparse file until the broker closes it.
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
find -H "$@" -mindepth 2 -maxdepth 2 -type f -name '*.log' -printf '%h\t%s\t%b\n' 2>/dev/null |
  awk -F '\t' '{ size[$1] += ($2 < $3 * 512 ? $2 : $3 * 512) } END { for (path in size) printf "%s\t%.0f\n", path, size[path] }'
