#!/bin/sh
# Managed by weir. Builds the plugin directory OUTPUT from the Java files in SOURCES and from MirrorMaker's JARs in
# RELEASE, unless it is up to date. Usage: sh compile.sh RELEASE SOURCES OUTPUT
set -eu
export LC_ALL=C PATH="$PATH:/usr/local/bin"
unset JDK_JAVA_OPTIONS # the unit may set it to load an agent, which cannot run in the compiler
release=$(readlink -f -- "$1") sources=$2 output=$3
stamp="$release $(cat "$sources"/*.java "$0" | sha256sum)"
[ "$(cat "$output/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

jvm() { "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData "$@"; }

rm -rf "$output"
services=$output/classes/META-INF/services
mkdir -p "$services"
# An Apache archive has MirrorMaker in libs.
for jar in "$release"/plugins/mirror/*.jar "$release"/libs/connect-mirror-*.jar; do
  [ ! -f "$jar" ] || cp -f "$jar" "$output" # Connect cannot load a JAR through a symbolic link
done
jars=$(printf '%s:' "$release"/libs/*.jar "$output"/*.jar)
jvm -m jdk.compiler/com.sun.tools.javac.Main -source 17 -target 17 -proc:none -nowarn -cp "${jars%:}" -d "$output/classes" "$sources"/*.java
printf 'org.apache.kafka.connect.mirror.Weir%sConnector\n' Source Checkpoint >"$services/org.apache.kafka.connect.source.SourceConnector"
echo weir.MetricsEndpoint >"$services/org.apache.kafka.connect.rest.ConnectRestExtension"
jvm -m jdk.jartool/sun.tools.jar.Main --create --file "$output/weir.jar" -C "$output/classes" .
rm -r "$output/classes"
sync "$output"/*.jar "$output" # after a power failure, the stamp must not vouch for an empty file
printf '%s\n' "$stamp" >"$output/stamp"
