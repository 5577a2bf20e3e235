package drill

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/ops/internal/opsconn"
)

const (
	// nameFormat has the time of creation and a random number.
	nameFormat = opsconn.DrillTopicPrefix + "%d-%08x"
	// maxDuration limits a drill, so that an older temporary topic cannot belong to a running one.
	maxDuration = time.Hour
	// deleteTimeout limits the cleanup, which also runs after an interrupt.
	deleteTimeout = time.Minute
)

func (r Request) temporaryName() string {
	return fmt.Sprintf(nameFormat, r.Now().Unix(), r.Rand.Uint32())
}

// deleteLeftovers deletes the temporary topics of drills that were killed.
func (r Request) deleteLeftovers(ctx context.Context, cluster *client.Metadata) (err error) {
	for name := range cluster.Topics {
		var created, random int64
		_, _ = fmt.Sscanf(name, nameFormat, &created, &random) // any other name differs from the formatted one
		if name == fmt.Sprintf(nameFormat, created, random) && r.Now().Sub(time.Unix(created, 0)) > maxDuration {
			err = errors.Join(err, r.delete(ctx, name))
		}
	}
	return err
}

func (r Request) delete(ctx context.Context, topic string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deleteTimeout)
	defer cancel()
	if err := errors.Join(r.Client.Delete(ctx, topic), r.Client.DeleteGroup(ctx, archive.RestoreGroupPrefix+topic)); err != nil {
		return fmt.Errorf("delete the temporary topic %s: %w", topic, err)
	}
	return nil
}
