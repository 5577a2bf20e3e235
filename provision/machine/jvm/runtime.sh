# Defines next_java, which prints "java STATE ORIGIN PATH VERSION", separated by tabs, for the Java that the next start of the unit
# will run. It chooses as the start scripts do, so ORIGIN is JAVA_HOME or PATH. STATE is found, missing, inaccessible, broken or
# unknown. It needs find_java, and the unit's files.sh.
: "${pid?}" "${shown?}" "${fragment?}"

# assign NAME=VALUE keeps the variables that select the Java.
assign() {
  value=${1#*=}
  value=${value#[\"\']}
  value=${value%[\"\']}
  case $1 in
  JAVA_HOME=*) java_home=$value ;;
  PATH=*) search_path=$value ;;
  esac
}

assign_lines() { while read -r line || [ -n "$line" ]; do assign "$line"; done; }

# read_environment applies the sources in the order of systemd.exec(5): the manager, Environment, and then EnvironmentFile.
read_environment() {
  java_home= search_path=
  assign_lines <<END
$(systemctl show-environment)
END
  while IFS= read -r property; do
    case $property in
    Environment=*JAVA_HOME=* | Environment=PATH=* | Environment=*[\ \"]PATH=*)
      assign_lines <<END
$(printf '%s\n' "${property#*=}" | xargs printf '%s\n')
END
      ;;
    esac
  done <<END
$shown
END
  while IFS= read -r property; do
    case $property in EnvironmentFiles=*) file=${property#*=} ;; *) continue ;; esac
    file=${file% (ignore_errors=*}
    if [ -f "$file" ]; then assign_lines <"$file"; fi
  done <<END
$shown
END
}

# executable PROGRAM tests as the service's user. It uses the mounts of a running service, which hide /home and /tmp.
executable() {
  # shellcheck disable=SC2016 # for the inner shell
  as_user sh -c 'if [ -d "$1/" ]; then [ -x "$1$2" ]; else [ -x "$2" ]; fi' sh "/proc/$pid/root" "$(readlink -f -- "$1")"
}

# search DIRECTORIES sets $state, and $candidate to the first java that the service can execute, or otherwise to the first at all.
search() {
  state=missing candidate= rest=$1:
  while [ -n "$rest" ]; do
    dir=${rest%%:*} rest=${rest#*:}
    if [ ! -f "$dir/java" ]; then continue; fi
    if executable "$dir/java"; then state=found candidate=$dir/java; return; fi
    state=inaccessible candidate=${candidate:-$dir/java}
  done
}

# run_for_version is for a runtime without a release file. The exit code 124 is a timeout.
run_for_version() {
  output=$(as_user timeout 10 "$candidate" -Xmx32m -XX:-UsePerfData -version 2>&1 </dev/null)
  case $? in
  0) version=$(printf '%s\n' "$output" | sed -n 's/.* version "\([^"]*\)".*/\1/p' | head -n 1) ;;
  124) state=unknown ;;
  *) state=broken ;;
  esac
}

next_java() (
  if [ -z "$fragment" ]; then return 0; fi
  read_environment
  origin=PATH version=
  if [ -n "$java_home" ]; then origin=JAVA_HOME search_path=$java_home/bin; fi
  case $search_path in
  /*) search "$search_path" ;;
  *) state=unknown candidate= ;;
  esac
  if [ "$state" = missing ] && [ -n "$java_home" ]; then candidate=$java_home/bin/java; fi
  if [ "$state" = found ]; then find_java "$candidate"; fi
  if [ "$state" = found ] && [ -z "$version" ]; then run_for_version; fi
  printf 'java\t%s\t%s\t%s\t%s\n' "$state" "$origin" "$candidate" "$version"
)
