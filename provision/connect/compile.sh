# Managed by weir. Compiles SOURCE against the Kafka release in RELEASE, unless CLASSES is up to date. If SERVICE is
# given, it registers CLASS as an implementation of that interface.
# Usage: sh compile.sh RELEASE SOURCE CLASSES [SERVICE CLASS]
set -eu
export LC_ALL=C PATH="$PATH:/usr/local/bin"
release=$(readlink -f -- "$1") source=$2 classes=$3
stamp="$release $(sha256sum <"$source")"
[ "$(cat "$classes/stamp" 2>/dev/null)" != "$stamp" ] || exit 0
rm -rf "$classes"
mkdir -p "$classes/META-INF/services"
jars=$(printf '%s:' "$release"/libs/kafka-clients-*.jar "$release"/libs/connect-api-*.jar "$release"/libs/*.ws.rs-api-*.jar "$release"/libs/jose4j-*.jar)
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -m jdk.compiler/com.sun.tools.javac.Main -source 17 -target 17 -proc:none -Xlint:-options -cp "${jars%:}" -d "$classes" "$source"
[ $# -lt 5 ] || printf '%s\n' "$5" >"$classes/META-INF/services/$4"
find "$classes" -type f -exec sync {} + # after a power failure, the stamp must not vouch for empty files
printf '%s\n' "$stamp" >"$classes/stamp"
