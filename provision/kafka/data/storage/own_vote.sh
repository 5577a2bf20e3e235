# Defines own_vote, which succeeds if node $id, whose first log directory is $1, voted for itself in an epoch that another node leads.
export LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
state=$1/__cluster_metadata-0/quorum-state
own_vote() {
  [ -f "$state" ] && [ ! -L "$state" ] && grep -q "\"votedId\":${id:?}," "$state" &&
    grep -q '"leaderId":[0-9]' "$state" && ! grep -q "\"leaderId\":$id," "$state"
}
