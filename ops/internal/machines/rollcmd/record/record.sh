# shellcheck shell=sh disable=SC2154
# Prints the record of unfinished rolling restarts, or replaces it with standard input ($action).
set -eu
file=/var/lib/weir/roll.json
if [ "$action" = read ]; then
  [ ! -e "$file" ] || cat "$file"
  exit 0
fi
mkdir -p "${file%/*}"
cat >"$file.$$"
sync "$file.$$"
mv "$file.$$" "$file"
