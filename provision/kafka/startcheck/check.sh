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
saving=$LOG_DIR/start-check.saving
files_changed=75
quiet_seconds=5

setting() { sed -n "s/^$1=//p" "$config" | tail -n 1; }
recent() { [ -n "$(find "$1" -mmin "-$2" 2>/dev/null)" ]; }
has() { [ -n "$(find -H "$@" -print -quit 2>/dev/null)" ]; }
status() {
  if [ -n "$1" ]; then echo "$1"; fi
  systemd-notify --status="$1"
}

# unused succeeds if no broker has left a checkpoint or a replica in the directory.
unused() {
  [ ! -e "$1/$checkpoint" ] &&
    ! has "$1" -mindepth 1 -maxdepth 1 -name '*-[0-9]*' ! -name "$metadata" ! -name 'weir-saved.*'
}

# unreadable succeeds if a directory may exist, but cannot be listed. Kafka takes such a directory offline.
unreadable() { case $(ls -A "$1/." 2>&1 >/dev/null) in '' | *'No such file'*) return 1 ;; esac; }

# just_scanned succeeds if this start belongs to a restart by weir, which scans the running broker first. Any other
# clean shutdown proves nothing, because Kafka does not notice that a segment was damaged while it was open.
# If this script is newer than weir's start, an earlier version ran then, and may have left no record of that run.
just_scanned() { started_by_weir && ! has "$0" -newer "$started" && has "$1/.kafka_cleanshutdown" -newer "$started"; }

# started_by_weir succeeds if no check has run since weir started the unit.
started_by_weir() { recent "$started" 2 && ! has "$has_run" -newer "$started"; }

# inspect sets fault to the reason why the node cannot start, empty if a log directory has lost its data, and
# compare if records can be missing.
inspect() {
  fault= empty=false compare=false
  for dir in $dirs; do
    if unreadable "$dir"; then continue; fi
    if [ -n "$roles" ] && [ ! -e "$dir/meta.properties" ] && unused "$dir"; then
      fault="the log directory $dir is not formatted"
    fi
    if [ "$roles" = controller ]; then continue; fi
    if unused "$dir"; then
      empty=true
    elif grep -qs ' [0-9]* [1-9][0-9]*$' "$dir/$checkpoint" && ! just_scanned "$dir"; then
      compare=true
    fi
  done
  case $roles in *controller*)
    if unreadable "$metadata_dir"; then
      fault=${fault:-"the voter cannot read its metadata log in $metadata_dir"}
    elif ! has "$metadata_dir/$metadata" -name '*.log'; then
      fault=${fault:-"the voter has lost its metadata log in $metadata_dir"}
    fi ;;
  esac
}

# admit_new_node ignores missing data if weir has started the node, because weir has asked the cluster first. That
# also covers systemd's first retries: has_run is not empty until the node has data.
admit_new_node() {
  if ! $empty && [ -z "$fault" ]; then
    true >"$has_run"
  elif started_by_weir || { recent "$started" 2 && [ -s "$has_run" ]; }; then
    echo 'without data' >"$has_run"
    empty=false fault=
  fi
}

# await_repair returns once the fault has changed, and fails if root has ended the wait.
await_repair() {
  awaited=$fault
  while [ "$fault" = "$awaited" ]; do
    if recent "$override" 1; then return 1; fi
    sleep 2
    inspect
  done
}

# await_quiet returns once no log has changed for a few seconds, because a copy may be in progress.
# Root can end this wait too.
await_quiet() {
  before=
  after=$(listing)
  until [ "$before" = "$after" ] || recent "$override" 1; do
    sleep "$quiet_seconds"
    before=$after
    after=$(listing)
  done
}

# shellcheck disable=SC2086 # a list of directories
listing() { find -H $dirs "$metadata_dir" -mindepth 2 -maxdepth 2 -printf '%p %s %C@\n' 2>/dev/null | cksum; }

# check_logs returns once the broker may start. It fails if the files have changed in the meantime, or if it has died
# while it saved records. The server's own options may load agents that open ports, so only its properties are used.
check_logs() {
  properties=
  for option in ${KAFKA_OPTS:-}; do case $option in -Dcom.sun.management.*) ;; -D*) properties="$properties $option" ;; esac; done
  # shellcheck disable=SC2086 # a list of options
  { errors=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData $properties \
    -cp "${CLASSPATH:+$CLASSPATH:}$release/libs/*" "${0%/*}/StartCheck.java" "config=$config" "override=$override" "state=$LOG_DIR" "$@" 2>&1 >&3); } 3>&1
  code=$?
  case $code in
  0)
    rm -f "$saving"
    return 0 ;;
  "$files_changed") return 1 ;;
  esac
  cause=$(printf '%s\n' "$errors" | grep -vE '^(log4j|SLF4J|Note|NOTE|WARNING|Picked up)' | head -n 1 | cut -c 1-200)
  if [ -e "$saving" ] && ! recent "$override" 1; then
    status "waiting: cannot save the committed records that the leaders do not have: exit code $code: $cause"
    return 1
  fi
  rm -f "$saving"
  result="start check failed: exit code $code: $cause"
}

# check returns once the node may start, and fails if it must be inspected again.
check() {
  result=
  inspect
  admit_new_node
  rm -f "$LOG_DIR/start-check.waiting"
  if [ -e "$metadata_dir/weir-quorum-recovery" ]; then
    return 0 # a quorum recovery elects the leaders itself, and needs every survivor for that
  elif [ -n "$fault" ]; then
    status "waiting: $fault; run ops repair"
    if $empty || $compare; then check_logs "$@" "empty=$empty" cannotStart=true || return; fi
    if await_repair; then return 1; fi
  elif $empty; then
    status 'waiting: a log directory is empty'
    check_logs "$@" empty=true
  elif $compare; then
    status 'checking the logs before the broker starts'
    check_logs "$@"
  fi
}

roles=$(setting 'process\.roles')
dirs=$(setting 'log\.dirs' | tr , ' ')
metadata_dir=$(setting 'metadata\.log\.dir')
metadata_dir=${metadata_dir:-${dirs%% *}}
until check "$@"; do
  echo 'the files are checked again'
  await_quiet
done
status "$result"
