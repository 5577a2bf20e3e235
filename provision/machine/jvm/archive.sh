# Builds the class data sharing archive $archive for the release at $link, if it is missing or the JVM would reject it.
# Standard input has the compressed class list. The build takes up to twenty seconds, so systemd runs it in the
# background at low priority. If several machines share the directory, only one builds the archive. It has locked the
# directory when this script returns, so a caller can wait for that lock.
set -u
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
: "${archive:?}" "${link:?}"
dir=${archive%/*}
libs=$(readlink -f "$link")/libs
if java -Xshare:on -XX:SharedArchiveFile="$archive" -cp "$libs/*" -version >/dev/null 2>&1 || ! mkdir -p "$dir"; then exit 0; fi
# Containers share $dir with a user's cache, so even a killed build must leave only files there that the user can read and remove.
new=$(mktemp -d /var/tmp/weir-classes.XXXXXX) && gzip -dc >"$new/classes" || exit 1
# The JVM checks only the header, so it would crash at boot on an archive that a power failure left incomplete.
cat >"$new/make" <<'END'
new=$1 archive=$2 libs=$3 dir=${2%/*}
exec 9<"$dir"
flock -n 9 || { rm -rf "$new"; exit 0; }
(
  trap 'exit 1' TERM
  trap 'rm -rf "$new" "$dir/.new.archive"' EXIT
  rm -rf "$dir"/.new.*
  java -Xshare:dump -XX:SharedClassListFile="$new/classes" -XX:SharedArchiveFile="$new/archive" \
    -XX:+UseSerialGC -Xmx256m -cp "$libs/*" >"$new/output" 2>&1 9<&- || { tail -n 3 "$new/output" >&2; exit 1; }
  umask 022
  set -C
  dd if="$new/archive" bs=1M conv=fsync status=none >"$dir/.new.archive" && mv -f "$dir/.new.archive" "$archive"
) &
[ "$4" = background ] || wait $!
END
systemd-run --quiet --collect --description="Archive of Kafka's Java classes" --property=Type=forking --property=Nice=19 --property=RuntimeMaxSec=15min \
  /bin/sh "$new/make" "$new" "$archive" "$libs" background 2>/dev/null || /bin/sh "$new/make" "$new" "$archive" "$libs" foreground
