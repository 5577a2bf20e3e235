# Prints "PATH BYTES" with the size of the segments in each subdirectory of the log directories in "$@".
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
find -H "$@" -mindepth 2 -maxdepth 2 -type f -name '*.log' -printf '%h\t%s\n' 2>/dev/null |
  awk -F '\t' '{ size[$1] += $2 } END { for (path in size) printf "%s\t%.0f\n", path, size[path] }'
