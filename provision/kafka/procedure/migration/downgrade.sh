# Rewrites the meta.properties in each directory of "$@" as version 0, if it has version 1.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
for dir in "$@"; do
  file=$dir/meta.properties
  if [ -f "$file" ] && grep -qx 'version=1' "$file"; then
    sed -i -e 's/^version=1$/version=0/' -e 's/^node\.id=/broker.id=/' -- "$file"
    sync -- "$file" "$dir"
  fi
done
