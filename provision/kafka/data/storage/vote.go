package storage

import (
	"context"
	_ "embed"
	"fmt"

	"weir/provision/remote"
)

// A node that lost an election keeps its vote for itself in the quorum-state file until the next election. At startup,
// Kafka then makes it a candidate again, and exits if it is no longer a voter (QuorumState.initialize). Clearing the vote
// is safe: the file names the epoch's leader, so the node grants no other vote in that epoch.

//go:embed own_vote.sh
var ownVoteScript string

// clearVoteScript writes the values that Kafka uses for no vote.
const clearVoteScript = `own_vote || exit 0
sed -i -e 's/"votedId":[0-9]*/"votedId":-1/' -e 's/"votedDirectoryId":"[^"]*"/"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA"/' -- "$state" &&
  sync -- "$state" "${state%/*}"
`

// voteScript returns the start of a script, which sets its arguments and defines own_vote for the node with the given ID.
func (d Disk) voteScript(id int32) string {
	return fmt.Sprintf("set -f -- %s\nid=%d\n", remote.QuoteAll(d.Dirs()...), id) + ownVoteScript
}

// ClearOwnVote lets the node start again after it has left the quorum. It must not be called for a voter.
func (d Disk) ClearOwnVote(ctx context.Context, id int32) error {
	_, err := d.Machine.Run(ctx, remote.Script{Step: "clear the former voter's vote", Text: d.voteScript(id) + clearVoteScript, Root: true})
	return err
}
