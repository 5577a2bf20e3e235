# Usage: lease_watch.sh DIRECTORY INIT...
#
# Runs INIT as a container's first process, and powers the container off once DIRECTORY is unlocked. Unlike a connection, a lock
# also works in a network partition. The signal is repeated, because it is lost until systemd handles it. The container's other
# processes are killed first, because systemd would wait for them.
[ $$ = 1 ] || exit 1
# shellcheck disable=SC2016 # expanded by the inner shell
setsid sh -c 'flock --shared "$1" true && while :; do kill -s KILL -- -1; kill -s RTMIN+14 1; sleep 1; done' sh "$1" </dev/null >/dev/null 2>&1 &
shift
exec "$@"
