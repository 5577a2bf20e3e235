# started_at PID prints the start time of a process, or nothing if it has exited.
started_at() {
  said=$(cat "/proc/$1/stat" 2>/dev/null) || return 0
  set -- ${said##*) }
  case $1 in Z|X) ;; *) echo "${20}" ;; esac
}

# unit_up UNIT
unit_up() {
  case $(systemctl is-active "$1" 2>/dev/null) in active|activating|deactivating|reloading) ;; *) return 1 ;; esac
}

# remember PID STARTED records how to restart a server, for a rollback.
remember() {
  former=/run/weir/former/$1
  rm -rf "$former"
  [ "$(started_at "$1")" = "$2" ] || return 0
  (umask 077; mkdir -p "$former")
  sed -n 's/^[UG]id:[[:blank:]]*[0-9]*[[:blank:]]*\([0-9]*\).*/\1/p' "/proc/$1/status" >"$former/ids"
  { read -r uid; read -r gid; } <"$former/ids"
  { of_owner cat "/proc/$1/environ"
    printf '%s\0' "$(command -v setsid)" -f "$(of_owner readlink "/proc/$1/exe")"
    tail -z -n +2 "/proc/$1/cmdline"; } >"$former/command"
  of_owner readlink "/proc/$1/cwd" >"$former/dir"
  of_owner readlink "/proc/$1/fd/1" >"$former/output"
  sed -n 's/^Max open files *\([^ ]*\) *\([^ ]*\).*/\1:\2/p' "/proc/$1/limits" >"$former/files"
}

# of_owner COMMAND... retries as the process's user, because root cannot read all of /proc in a container. It never fails.
of_owner() {
  "$@" 2>/dev/null || setpriv --reuid="$uid" --regid="$gid" --clear-groups -- "$@" 2>/dev/null || true
}

# block_unit UNIT NEW_UNIT prevents a unit from starting while its replacement is enabled. A disabled unit still starts
# with any unit that requires it. Unlike masking, a condition lets those units start, and needs no undoing in a rollback.
block_unit() {
  mkdir -p "/etc/systemd/system/$1.d"
  printf '[Unit]\nConditionPathExists=!/etc/systemd/system/multi-user.target.wants/%s\n' "$2" >"/etc/systemd/system/$1.d/weir-adopted.conf"
  sync "/etc/systemd/system/$1.d/weir-adopted.conf" "/etc/systemd/system/$1.d" /etc/systemd/system
}

# stop_unit UNIT disables and stops a unit. It skips ExecStop, which may stop other servers, and never kills the server.
stop_unit() {
  case $(systemctl is-enabled "$1" 2>/dev/null) in
  disabled|static|indirect|transient|masked*|not-found) ;;
  *) systemctl disable --quiet "$1"; if [ -d "$former" ]; then : >"$former/enabled"; fi ;;
  esac
  mkdir -p "/run/systemd/system/$1.d"
  printf '[Service]\nExecStop=\nTimeoutStopSec=infinity\n' >"/run/systemd/system/$1.d/weir-stop.conf"
  systemctl daemon-reload
  systemctl stop --no-block --job-mode=ignore-requirements "$1" # brokers that require ZooKeeper are stopped later
}

# let_go SUPERVISOR NAME FILE prevents a supervisor from starting the server, also at boot.
let_go() {
  case $1 in
  supervisord) printf '[program:%s]\nautostart=false\n' "${2#*:}" >"$3" ;;
  runit) : >"$3"; sv down "$2" || true ;;
  esac
}

# stay_down SUPERVISOR NAME must run after the server has exited, because supervisord kills a program that stops slowly.
stay_down() {
  if [ "$1" != supervisord ]; then return 0; fi
  for _ in 1 2 3 4 5; do
    timeout 60 supervisorctl stop "$2" >/dev/null 2>&1 || true
    case $(timeout 10 supervisorctl status "$2" 2>/dev/null) in *STOPPED*|*FATAL*) return 0 ;; esac
  done
}

# finish PID STARTED SECONDS UNIT [SUPERVISOR NAME FILE NEW_UNIT] stops a server gracefully, and waits for it.
finish() {
  remember "$1" "$2"
  let_go "${5-}" "${6-}" "${7-}"
  if [ -n "$4" ]; then block_unit "$4" "$8"; stop_unit "$4"; fi # the unit may have started another process
  if [ "$(started_at "$1")" = "$2" ]; then # a unit without a main process does not forward the signal
    kill -TERM "$1" 2>/dev/null || true # it may already have exited
  fi
  if [ "${5-}" = supervisord ]; then # start supervisorctl early, so that it acts before the server restarts
    { await_end "$@" && echo "stop $6"; } | supervisorctl >/dev/null 2>&1 || true
    [ "$(started_at "$1")" != "$2" ] || return 1
  else
    await_end "$@" || return 1
  fi
  stay_down "${5-}" "${6-}"
  if [ -z "$4" ]; then return 0; fi
  rm -f "/run/systemd/system/$4.d/weir-stop.conf"
  rmdir --ignore-fail-on-non-empty "/run/systemd/system/$4.d"
  systemctl daemon-reload # unload the drop-in
  systemctl reset-failed "$4" 2>/dev/null || true # a JVM exits with 143 after SIGTERM
}

# await_end PID STARTED SECONDS UNIT waits until the process and the unit have stopped.
await_end() {
  deadline=$(($(date +%s) + $3))
  while [ "$(started_at "$1")" = "$2" ] || { [ -n "$4" ] && unit_up "$4"; }; do
    if [ "$(date +%s)" -ge "$deadline" ]; then
      who="process $1"
      if [ "$1" = 0 ]; then who=$4; fi
      echo "$who did not shut down within ${3}s and was not killed; check its log, stop it manually and retry" >&2
      return 1
    fi
    sleep 0.1
  done
}

# hand PATH OWNER GROUP MODE changes the owner of the contents first, and of the directory last.
hand() {
  find -H "$1" -mindepth 1 \( ! -user "$2" -o ! -group "$3" \) -exec chown -h -- "$2:$3" {} +
  chown "$2:$3" "$1"
  chmod "$4" "$1"
}

# give_back PATH OWNER GROUP MODE is like hand, but does nothing if the user or group no longer exists.
give_back() {
  if getent passwd "$2" >/dev/null && getent group "$3" >/dev/null; then hand "$@"; fi
}
