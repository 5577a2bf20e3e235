package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// errComplete ends a Follower that has what it was to read.
var errComplete = errors.New("complete")

// Read gives the committed records of a stretch in order, and returns once none is
// left. It waits as long as ctx lasts; the error of a stretch that is not complete says
// how far it was read, and what was in the way.
func (s Range) Read(ctx context.Context, client sarama.Client, each func(*sarama.ConsumerMessage)) error {
	if s.From >= s.To {
		return nil
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return err
	}
	defer consumer.Close()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	next, lastErr := s.From, error(nil)
	err = Follower{
		Range: s,
		Each: func(m *sarama.ConsumerMessage) {
			if m.Offset < s.To {
				each(m)
				next, lastErr = m.Offset+1, nil
			}
		},
		Complete: func() { stop(errComplete) },
		Trouble:  func(err error) { lastErr = err },
	}.Run(ctx, client, consumer)
	if errors.Is(context.Cause(ctx), errComplete) {
		return nil
	}
	err = fmt.Errorf("%s-%d was read up to offset %d of %d: %w", s.Topic, s.Partition, next, s.To, err)
	if lastErr != nil {
		err = fmt.Errorf("%w: %w", err, lastErr)
	}
	return err
}
