# Builds the class data sharing archive $archive for the release at $link, if it is missing or the JVM would reject it.
# Standard input has the compressed class list. The build takes up to twenty seconds, so systemd runs it in the
# background at low priority. If several machines share the directory, only one builds the archive.
set -u
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
: "${archive:?}" "${link:?}"
dir=${archive%/*}
libs=$(readlink -f "$link")/libs
if java -Xshare:on -XX:SharedArchiveFile="$archive" -cp "$libs/*" -version >/dev/null 2>&1 || ! mkdir -p "$dir"; then exit 0; fi
new=$(mktemp -d "$dir/.new.XXXXXX") && gzip -dc >"$new/classes" || exit 1
# The JVM checks only the header, so it would crash at boot on an archive that a power failure left incomplete.
cat >"$new/make" <<'END'
new=$1 archive=$2 libs=$3
trap 'exit 1' TERM
trap 'rm -rf "$new"' EXIT
exec 9<"${archive%/*}"
flock -n 9 || exit 0
for left in "${archive%/*}"/.new.*; do [ "$left" = "$new" ] || rm -rf "$left"; done
java -Xshare:dump -XX:SharedClassListFile="$new/classes" -XX:SharedArchiveFile="$new/archive" \
  -XX:+UseSerialGC -Xmx256m -cp "$libs/*" >"$new/output" 2>&1 9<&- || { tail -n 3 "$new/output" >&2; exit 1; }
chmod 644 "$new/archive" && sync "$new/archive" && mv -f "$new/archive" "$archive"
END
systemd-run --quiet --collect --description="Archive of Kafka's Java classes" --property=Nice=19 --property=RuntimeMaxSec=15min \
  /bin/sh "$new/make" "$new" "$archive" "$libs" 2>/dev/null || /bin/sh "$new/make" "$new" "$archive" "$libs"
