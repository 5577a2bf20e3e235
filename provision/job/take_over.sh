# Creates the empty file $file. The job's user owns the directory, so a link in its place must not be followed.
set -eu
rm -f -- "${file:?}"
set -C
: >"$file"
