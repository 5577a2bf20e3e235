# Managed by weir. As USER, runs the supervisor and publishes the metrics that it prints in the file METRICS, or runs the fence.
# Usage: sh supervise.sh USER RELEASE CONFIG_DIR WORK_DIR supervise METRICS ADMITTED HOST:PORT
#        sh supervise.sh USER RELEASE CONFIG_DIR WORK_DIR fence PEER...
set -eu
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
user=$1 release=$2 config=$3 work=$4 mode=$5
shift 5
classes=$work/supervisor-$(cat "$config/Supervisor.java" "$config/Fence.java" | sha256sum | cut -c1-12)
json=$(printf '%s:' "$release"/libs/jose4j-*.jar)

as_user() { setpriv --reuid="$user" --regid="$user" --init-groups -- "$@"; }
jvm() { as_user java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData "$@"; }

cd /
if [ ! -s "$classes/Supervisor.class" ] || [ ! -s "$classes/Fence.class" ]; then
  as_user mkdir -p "$classes"
  jvm -m jdk.compiler/com.sun.tools.javac.Main -proc:none -cp "${json%:}" -d "$classes" "$config/Supervisor.java" "$config/Fence.java"
fi
if [ "$mode" = fence ]; then
  jvm -cp "$json$classes" Fence "$config" "$work" "$release" "$@"
  exit
fi
metrics=$1 admitted=$2 worker=$3
umask 022
# A worker that started before the fence was installed has not passed it.
if systemctl is-active --quiet weir-connect.service; then touch "$admitted"; fi
jvm -cp "$json$classes" Supervisor "$config" "$work" "$release" "$worker" >"$metrics.new"
mv -f "$metrics.new" "$metrics"
