# Creates the missing files in $dir, readable by $group. Each line of standard input has a path and its content in
# base64. An existing file is never rewritten, so its content must be on disk before it gets its name.
set -e
umask 022
mkdir -p "${dir:?}"
umask 027
while read -r file content; do
  [ ! -e "$file" ] || continue
  printf '%s' "$content" | base64 -d >"$file.new"
  chgrp "${group:?}" "$file.new"
  sync "$file.new"
  mv "$file.new" "$file"
done
sync "$dir" "${dir%/*}/"
