# Written by weir; changes by hand are undone.
# Usage: start-check.sh RELEASE PROPERTIES STARTED OVERRIDE [ARGUMENT...]
#
# Runs before a Kafka node, which starts as soon as this script ends, whatever its exit code. weir touches the file STARTED when it starts
# the node itself, and root touches OVERRIDE to end a wait. A broker's further arguments are for StartCheck.java.
set -uf
export LC_ALL=C
release=$1 config=$2 started=$3 override=$4
shift 4
checkpoint=replication-offset-checkpoint
metadata=__cluster_metadata-0
has_run=${LOG_DIR:?}/start-check.has-run

setting() { sed -n "s/^$1=//p" "$config" | tail -n 1; }
recent() { [ -n "$(find "$1" -mmin "-$2" 2>/dev/null)" ]; }
has() { [ -n "$(find -H "$@" -print -quit 2>/dev/null)" ]; }
status() {
  if [ -n "$1" ]; then echo "$1"; fi
  systemd-notify --status="$1"
}

# unused succeeds if no broker has left a checkpoint or a replica in the directory.
unused() { [ ! -e "$1/$checkpoint" ] && ! has "$1" -mindepth 1 -maxdepth 1 -name '*-[0-9]*' ! -name "$metadata"; }

# unchanged succeeds if the directory has no committed records, or is as a clean shutdown has left it. The checkpoint keeps the
# entries of a directory's last replicas after their deletion, whereas the recovery points list exactly the logs that were closed.
unchanged() {
  grep -qs ' [0-9]* [1-9][0-9]*$' "$1/$checkpoint" || return 0
  [ -e "$1/.kafka_cleanshutdown" ] && [ -s "$1/recovery-point-offset-checkpoint" ] || return 1
  find -L "$1" -mindepth 1 -maxdepth 2 -name "$metadata" -prune -o -name '*.log' \
    \( -newer "$1/.kafka_cleanshutdown" -printf '/\n' -o -printf '%P\n' \) -o -type d -newer "$1/.kafka_cleanshutdown" -printf '/\n' 2>/dev/null |
    awk '
      $0 == "/" { exit 1 }
      NF == 1 { sub("/.*", ""); present[$0] }
      NF == 3 && $3 > 0 && !(($1 "-" $2) in present) { exit 1 }' - "$1/recovery-point-offset-checkpoint"
}

# check_logs returns once the broker may start. The server's own options may load agents that open ports, so only its properties are used.
check_logs() {
  properties=
  for option in ${KAFKA_OPTS:-}; do case $option in -Dcom.sun.management.*) ;; -D*) properties="$properties $option" ;; esac; done
  # shellcheck disable=SC2086 # a list of options
  if { errors=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData $properties \
    -cp "${CLASSPATH:+$CLASSPATH:}$release/libs/*" "${0%/*}/StartCheck.java" "config=$config" "override=$override" "state=$LOG_DIR" "$@" 2>&1 >&3); } 3>&1; then
    result=
  else
    result="start check failed: exit code $?: $(printf '%s\n' "$errors" | grep -vE '^(log4j|SLF4J|Note|NOTE|WARNING|Picked up)' | head -n 1 | cut -c 1-200)"
  fi
}

roles=$(setting 'process\.roles')
dirs=$(setting 'log\.dirs' | tr , ' ')
metadata_dir=$(setting 'metadata\.log\.dir')
metadata_dir=${metadata_dir:-${dirs%% *}}
empty=false scan=false fault= result=
for dir in $dirs; do
  if [ -n "$roles" ] && [ ! -e "$dir/meta.properties" ] && [ -r "$dir" ] && unused "$dir"; then fault="the log directory $dir is not formatted"; fi
  if [ "$roles" = controller ]; then continue; fi
  if unused "$dir"; then empty=true; elif ! unchanged "$dir"; then scan=true; fi
done
case $roles in *controller*)
  has "$metadata_dir/$metadata" -name '*.log' || fault=${fault:-"the voter has lost its metadata log in $metadata_dir"} ;;
esac

# weir has asked the cluster before it starts a node without data. That also covers systemd's first retries, until the node has data.
if ! $empty && [ -z "$fault" ]; then
  touch "$has_run"
elif recent "$started" 2 && ! has "$has_run" -newer "$started"; then
  empty=false fault=
fi
rm -f "$LOG_DIR/start-check.waiting"
# A quorum recovery elects the leaders itself, and needs every survivor for that.
if [ -e "$metadata_dir/weir-quorum-recovery" ]; then exit 0; fi

if [ -n "$fault" ]; then
  status "waiting: $fault; run ops repair"
  if $empty || $scan; then check_logs "$@" "empty=$empty" cannotStart=true; fi
  until recent "$override" 1; do sleep 2; done
elif $empty; then
  status 'waiting: a log directory is empty'
  check_logs "$@" empty=true
elif $scan; then
  status 'checking the logs before the broker starts'
  check_logs "$@"
else
  exit 0
fi
status "$result"
