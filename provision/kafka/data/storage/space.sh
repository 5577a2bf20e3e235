# Prints "DIR DEVICE BLOCKSIZE BLOCKS AVAILABLE" for the file system that holds or will hold each directory in "$@".
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
for dir do
  at=$(readlink -m -- "$dir")
  while [ ! -d "$at" ]; do at=${at%/*}; at=${at:-/}; done
  printf '%s\t%s\t%s\n' "$dir" "$(stat -c %d -- "$at")" "$(stat -f --printf='%S\t%b\t%a' -- "$at")"
done
