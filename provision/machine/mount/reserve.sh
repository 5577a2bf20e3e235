# inspect_reserve DIR... prints the file system that holds or will hold each directory, and the size and the allocated 512-byte
# blocks of the directory's reserve file.
inspect_reserve() (
  for dir do
    at=$(readlink -m -- "$dir")
    while [ ! -d "$at" ]; do at=${at%/*}; at=${at:-/}; done
    printf 'reserve\t%s\t%s %s %s\n' "$dir" "$(stat -c %d -- "$at")" "$(stat -f -c '%S %b %a' -- "$at")" \
      "$(stat -c '%s %b' -- "$dir/${reserve_file:?}" 2>/dev/null || echo 0 0)"
  done
)

# allocate_reserve FILE BYTES FREE makes the file occupy that many bytes. It fails if it would have to grow while fewer than FREE
# bytes are available, and leaves no partial file after any other failure.
allocate_reserve() (
  allocated() { [ "$(($(stat -c %b -- "$1") * 512))" -ge "$(($2 - $2 / 10))" ]; }
  if [ -L "$1" ]; then rm -f -- "$1"; fi
  if [ -f "$1" ] && [ "$(stat -c %s -- "$1")" -ge "$2" ] && truncate -s "$2" -- "$1" && allocated "$1" "$2"; then exit 0; fi
  if [ "$(($(stat -f -c '%a * %S' -- "${1%/*}/")))" -lt "$3" ]; then echo "the disk has too little free space" >&2; exit 1; fi
  if fallocate -l "$2" -- "$1" 2>/dev/null && truncate -s "$2" -- "$1" && sync -- "$1" && allocated "$1" "$2"; then exit 0; fi
  # Some file systems have no fallocate, and ZFS accepts it without allocating. Zeros would be compressed away.
  if head -c "$2" /dev/urandom >"$1" && sync -- "$1"; then exit 0; fi
  rm -f -- "$1"
  exit 1
)
