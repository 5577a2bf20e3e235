# Managed by weir. Compiles SOURCE against the Kafka release in RELEASE, unless CLASSES is up to date.
# Usage: sh compile-token-validator.sh RELEASE SOURCE CLASSES
set -eu
export LC_ALL=C PATH="$PATH:/usr/local/bin"
unset JDK_JAVA_OPTIONS # the unit sets it to load the metrics agent, which cannot run in the compiler
release=$(readlink -f -- "$1") source=$2 classes=$3
stamp="$release $(sha256sum <"$source")"
[ "$(cat "$classes/stamp" 2>/dev/null)" != "$stamp" ] || exit 0
rm -rf "$classes"
mkdir -p "$classes"
jars=$(printf '%s:' "$release"/libs/kafka-clients-*.jar "$release"/libs/jose4j-*.jar "$release"/libs/slf4j-api-*.jar)
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -m jdk.compiler/com.sun.tools.javac.Main -source 11 -target 11 -proc:none -Xlint:-options -cp "${jars%:}" -d "$classes" "$source"
sync "$classes"/weir/* # after a power failure, the stamp must not vouch for empty files
printf '%s\n' "$stamp" >"$classes/stamp"
