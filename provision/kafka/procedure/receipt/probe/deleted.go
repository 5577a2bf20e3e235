package probe

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
)

// unlessDeleted replaces the error of a write or a read with a permanent one if the canary topic is gone. Another run
// deletes it if this one has been silent; see [Probe.Clear].
func (p *Probe) unlessDeleted(ctx context.Context, err error) error {
	if !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return err
	}
	// A broker that has just started in ZooKeeper mode also knows no topic, but then it knows no controller either.
	v, unknown := p.Admin.View(ctx)
	if unknown != nil || v.Controller < 0 || len(v.Of(p.topic)) > 0 {
		return err
	}
	deleted := fmt.Errorf("canary topic %s was deleted, for example by another run while this one was silent", p.topic)
	return backoff.Permanent(deleted)
}
