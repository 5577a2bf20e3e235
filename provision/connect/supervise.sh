# Managed by weir. Runs the supervisor as USER, and publishes the metrics that it prints in the file METRICS.
# Usage: sh supervise.sh USER RELEASE CONFIG_DIR WORK_DIR METRICS HOST:PORT
set -eu
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
user=$1 release=$2 config=$3 work=$4 metrics=$5 worker=$6
source=$config/Supervisor.java
classes=$work/supervisor-$(sha256sum <"$source" | cut -c1-12)
json=$(printf '%s:' "$release"/libs/jose4j-*.jar)

as_user() { setpriv --reuid="$user" --regid="$user" --init-groups -- "$@"; }
jvm() { as_user java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData "$@"; }

cd /
if [ ! -s "$classes/Supervisor.class" ]; then
  as_user mkdir -p "$classes"
  jvm -m jdk.compiler/com.sun.tools.javac.Main -proc:none -cp "${json%:}" -d "$classes" "$source"
fi
umask 022
jvm -cp "$json$classes" Supervisor "$config" "$work/restarts.properties" "$worker" >"$metrics.new"
mv -f "$metrics.new" "$metrics"
