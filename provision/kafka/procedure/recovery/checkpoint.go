package recovery

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"weir/provision/kafka/data/storage"
	"weir/provision/remote"
)

// checkpoint holds the state that a resumed recovery cannot rediscover. It is in the seed's [storage.RecoveryFile] from the
// moment the voter set is replaced until the survivors lead their partitions.
type checkpoint struct {
	// Epoch is the epoch of the appended VotersRecord.
	Epoch int32 `json:"epoch"`
	// Lost has the ids of the lost nodes.
	Lost []int32 `json:"lost"`
	// Degraded describes the partitions before the recovery, which itself changes their ISRs.
	Degraded []DegradedPartition `json:"degraded"`
}

func (n Node) checkpointFile() string { return n.disk.Dir + "/" + storage.RecoveryFile }

// encode returns the content of the file. Its first line names the lost machines for the messages of other commands.
func (c checkpoint) encode(lostMachines []string) (string, error) {
	content, err := json.Marshal(c)
	return strings.Join(lostMachines, " ") + "\n" + string(content) + "\n", err
}

// maxCheckpointBytes allows for half a million partitions.
const maxCheckpointBytes = 64 << 20

func readCheckpoint(ctx context.Context, n Node) (checkpoint, error) {
	var c checkpoint
	res, err := n.disk.Machine.Run(ctx, remote.Script{
		Step: "read the recovery checkpoint", Text: prelude + "tail -n +2 -- " + remote.Quote(n.checkpointFile()) + "\n", Root: true, Limit: maxCheckpointBytes,
	})
	if err != nil {
		return c, err
	}
	if err := json.Unmarshal(res.Stdout, &c); err != nil {
		return c, fmt.Errorf("%s: invalid %s: %w", n, n.checkpointFile(), err)
	}
	return c, nil
}

func removeCheckpoint(ctx context.Context, n Node) error {
	text := prelude + "rm -f -- " + remote.Quote(n.checkpointFile()) + "\nsync -- " + remote.Quote(n.disk.Dir) + "\n"
	_, err := n.disk.Machine.Run(ctx, remote.Script{Step: "remove the recovery checkpoint", Text: text, Root: true})
	return err
}
