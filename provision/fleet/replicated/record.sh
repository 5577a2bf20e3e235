# shellcheck shell=sh disable=SC2154
# Prints the record in $file, or replaces it with standard input ($action).
set -eu
if [ "$action" = read ]; then
  [ ! -e "$file" ] || cat "$file"
  exit 0
fi
mkdir -p "${file%/*}"
cat >"$file.$$"
sync "$file.$$"
mv "$file.$$" "$file"
