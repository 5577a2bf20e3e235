# Redirects the SSH connections of the processes in $group to the relay on $port, and drops their other packets to Docker's
# networks. Prints a line when the rules are in place, and removes them when its standard input is closed.
# shellcheck disable=SC2154 # the caller defines $group and $port
set -u

rule() { iptables --wait 60 "$@" --out-interface br-+ --match owner --gid-owner "$group" --suppl-groups; }
redirect() { rule --table nat "$1" OUTPUT --protocol tcp --dport 22 --jump REDIRECT --to-ports "$port"; }
# In this chain, a redirected packet has its new destination, but still its old interface.
drop() { rule "$1" OUTPUT ! --destination 127.0.0.1 --jump DROP; }

trap '' HUP INT PIPE TERM
redirect --insert || exit
drop --insert && echo ready && cat >/dev/null
status=$?
drop --delete || status=$?
redirect --delete || status=$?
exit $status
