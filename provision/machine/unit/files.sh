# Prints "user NAME" for the service in $unit, and sets $user, $uid and $pid, which is 0 unless it is running. The functions print
# "installation DIRECTORY NAME PROBLEM", separated by tabs, for each file without which it cannot start.
: "${unit:?}" "${config?}"
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
set -f
shown=$(systemctl show --property=User,MainPID,ActiveState,FragmentPath,ExecStart,ReadWritePaths,InvocationID -- "$unit") || exit
property() { printf '%s\n' "$shown" | sed -n "s/^$1=//p"; }
user=$(property User) pid=$(property MainPID)
uid=$(id -u -- "${user:-root}") && gid=$(id -g -- "${user:-root}") || exit
# shellcheck disable=SC2034 # for the rest of the script
if [ "$(property ActiveState)" != active ]; then pid=0; fi
printf 'user\t%s\n' "${user:-root}"

as_user() { if [ "$(id -u)" = "$uid" ]; then "$@"; else setpriv --reuid="$uid" --regid="$gid" --init-groups -- "$@"; fi; }

# accessible TEST PATH tests the access from the parent directory, which only the unit may be able to reach. The unit mounts the
# directories that it uses in a home, so the permissions of their parents do not apply.
accessible() (
  case $2 in /home/* | /root/* | /run/user/*) if [ -d "$2" ]; then set -- "$1" "$2/."; fi ;; esac
  cd "${2%/*}/" && as_user test "$1" "./${2##*/}"
)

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
  if [ -z "$(property FragmentPath)" ]; then return 0; fi
  needs -e "$(property FragmentPath)" text
  # A drop-in may run the unit file's program through a shell.
  for program in $(property ExecStart | sed -n -e 's|^{ path=\(/[^ ]*\) ;.*|\1|p' -e 's|^ExecStart=\(/[^ ]*\).*|\1|p' - "$(property FragmentPath)" 2>/dev/null | sort -u); do needs -x "$program"; done
  for dir in $(property ReadWritePaths); do
    case " $* " in *" $dir "*) continue ;; esac
    case $dir in /*) needs -w "$dir" ;; esac
  done
  if [ -z "$config" ]; then return 0; fi
  needs -r "$config" text
  { sed '/^#/d' -- "$config" | grep -o "[=:]${config%/*}/[[:alnum:]._/-]*" | sort -u; } 2>/dev/null | while read -r file; do needs -r "${file#?}"; done
}
