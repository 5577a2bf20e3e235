# Managed by weir. Runs the supervisor as USER, and publishes the metrics that it prints in the file METRICS.
# Usage: sh supervise.sh USER RELEASE CONFIG_DIR WORK_DIR METRICS HOST:PORT
set -eu
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
user=$1 release=$2 config=$3 work=$4 metrics=$5 worker=$6
classes=$work/supervisor
json=$(printf '%s:' "$release"/libs/jose4j-*.jar)

as_user() { setpriv --reuid="$user" --regid="$user" --init-groups -- "$@"; }

cd /
as_user sh "$config/compile.sh" "$release" "$config/Supervisor.java" "$classes"
umask 022
as_user java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp "$json$classes" \
  Supervisor "$config" "$work/restarts.properties" "$worker" >"$metrics.new"
mv -f "$metrics.new" "$metrics"
