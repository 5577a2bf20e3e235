# shellcheck shell=sh disable=SC2154
# Locks the machine for $holder, who calls it $machine in $run, until no heartbeat has arrived for $patience seconds.
# If $renew is true, it also refuses a free lock that another run has had since.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd /run
mkdir -p weir
exec 9>>weir/lock
age() { stat -c %Y "$1" 2>/dev/null || date +%s; }
recorded() { head -c 1024 "weir/$1" 2>/dev/null | tr -d '\n'; }
# Earlier releases record only the holder, so the run alone may be outdated.
own() { [ "$(recorded holder)" = "$holder" ] && [ "$(recorded run)" = "$run" ]; }
refuse() {
  now=$(date +%s)
  printf 'held %d %d %s\n' "$((now - $(age weir/holder)))" "$((now - $(age weir/beat)))" "$(recorded holder)"
  exit 0
}
# disconnect ends the SSH connection of a process.
disconnect() {
  p=$1
  while [ "$p" -gt 1 ] && read -r name <"/proc/$p/comm" && read -r stat <"/proc/$p/stat"; do
    case $name in sshd*|dropbear*) kill "$p"; break ;; esac
    # shellcheck disable=SC2086 # the fields after the name
    set -- ${stat##*) }
    p=$2
  done
}
if ! flock --nonblock 9; then
  own || refuse
  if [ "$(recorded name)" != "$machine" ]; then
    echo alias
    exit 0
  fi
  # The run has lost a connection that this machine still considers open.
  old=$(recorded pid)
  if [ "$(readlink "/proc/$old/fd/9")" = "$(readlink "/proc/$$/fd/9")" ]; then
    disconnect "$old" 2>/dev/null || true
    kill "$old" 2>/dev/null || true
  fi
  flock --wait 5 9 || refuse
fi
if [ "$renew" = true ] && [ -e weir/holder ] && ! own; then
  refuse
fi
printf '%s\n' "$holder" >weir/holder
printf '%s\n' "$run" >weir/run
printf '%s\n' "$machine" >weir/name
echo $$ >weir/pid
: >weir/beat
echo locked
while beat=$(exec 9>&-; timeout "$patience" dd bs=1 count=1 2>/dev/null); do
  [ "$beat" = . ] || exit 0 # given back
  : >weir/beat
done
disconnect $$
