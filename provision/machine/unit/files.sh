# Prints "user NAME" for the service in $unit, and sets $user, $uid and $pid, which is 0 unless it is running. The functions print
# "installation DIRECTORY NAME PROBLEM", separated by tabs, for each file without which it cannot start.
: "${unit:?}" "${config?}"
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
set -f
shown=$(systemctl show --property=User,MainPID,ActiveState,FragmentPath,ExecStart,ReadWritePaths,InvocationID,Environment,EnvironmentFiles -- "$unit") || exit
# ops status runs these scripts on every machine, and most of its time goes to starting processes, so they prefer the shell's builtins.
user= pid=0 active= fragment= exec_start= writable= invocation=
while IFS= read -r line; do
  # shellcheck disable=SC2034 # for the rest of the script
  case $line in
  User=*) user=${line#*=} ;;
  MainPID=*) pid=${line#*=} ;;
  ActiveState=*) active=${line#*=} ;;
  FragmentPath=*) fragment=${line#*=} ;;
  ExecStart=*) exec_start=${line#*=} ;;
  ReadWritePaths=*) writable=${line#*=} ;;
  InvocationID=*) invocation=${line#*=} ;;
  esac
done <<END
$shown
END
uid=$(id -u -- "${user:-root}") && gid=$(id -g -- "${user:-root}") && own_uid=$(id -u) || exit
# shellcheck disable=SC2034 # for the rest of the script
if [ "$active" != active ]; then pid=0; fi
case $exec_start in '{ path='*) program=${exec_start#*=}; program=${program%% *} ;; *) program= ;; esac
# The server's command names the properties in use. An update that moves them has not written the declared file yet.
case $exec_start in *'-server-start.sh /'*) config=/${exec_start#*'-server-start.sh /'}; config=${config%% *} ;; esac
printf 'user\t%s\n' "${user:-root}"

as_user() { if [ "$own_uid" = "$uid" ]; then "$@"; else setpriv --reuid="$uid" --regid="$gid" --init-groups -- "$@"; fi; }

# accessible TEST PATH tests the access from the parent directory, which only the unit may be able to reach. The unit mounts the
# directories that it uses in a home, so the permissions of their parents do not apply.
accessible() {
  case $2 in /home/* | /root/* | /run/user/*) if [ -d "$2" ]; then set -- "$1" "$2/."; fi ;; esac
  cd "${2%/*}/" && as_user sh -c 'test "$@"' sh "$1" "./${2##*/}" # the test of uutils ignores supplementary groups
  set -- $?
  cd / && return "$1"
}

# needs TEST PATH [text] reports a path that the service cannot use.
needs() {
  if [ ! -e "$2" ]; then problem='is missing'
  elif [ -f "$2" ] && [ ! -s "$2" ]; then problem='is empty'
  elif [ -n "${3-}" ] && [ -n "$(tail -c 1 -- "$2")" ]; then problem='ends in the middle of a line'
  elif accessible "$1" "$2"; then return
  else problem="is not accessible to $user"; fi
  printf 'installation\t%s\t%s\t%s\n' "${2%/*}" "${2##*/}" "$problem"
}

# installation DIRECTORY... checks the unit and the paths that it and $config name, except for these directories.
installation() {
  if [ -z "$fragment" ]; then return 0; fi
  needs -e "$fragment" text
  # systemd ignores a drop-in that is missing or empty, but would run a truncated command.
  set +f
  for drop_in in "$fragment".d/weir-*.conf; do [ ! -s "$drop_in" ] || needs -e "$drop_in" text; done
  set -f
  # A drop-in may run the unit file's program through a shell.
  case $program in /*) needs -x "$program" ;; esac
  # shellcheck disable=SC2013 # the pattern excludes spaces
  for wrapped in $(sed -n 's|^ExecStart=\(/[^ ]*\).*|\1|p' "$fragment" 2>/dev/null); do [ "$wrapped" = "$program" ] || needs -x "$wrapped"; done
  for dir in $writable; do
    case " $* " in *" $dir "*) continue ;; esac
    case $dir in /*) needs -w "$dir" ;; esac
  done
  if [ -z "$config" ]; then return 0; fi
  needs -r "$config" text
  { sed '/^#/d' -- "$config" | grep -o "[=:]${config%/*}/[[:alnum:]._/-]*" | sort -u; } 2>/dev/null | while read -r file; do needs -r "${file#?}"; done
}
