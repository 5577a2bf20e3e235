package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// errComplete stops the Follower once the range has been read.
var errComplete = errors.New("complete")

// Read calls each for every committed record in the range, in order, and returns when the range is complete or
// ctx is done. If the range is incomplete, the error states how far it was read and what blocked it.
func (s Range) Read(ctx context.Context, client sarama.Client, each func(*sarama.ConsumerMessage)) error {
	if s.From >= s.To {
		return nil
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	next, lastErr := s.From, error(nil)
	err := Follower{
		Range: s,
		OnRecord: func(m *sarama.ConsumerMessage) {
			if m.Offset < s.To {
				each(m)
				next, lastErr = m.Offset+1, nil
			}
		},
		Complete: func() { stop(errComplete) },
		OnError:  func(err error) { lastErr = err },
	}.RunDedicated(ctx, client)
	if errors.Is(context.Cause(ctx), errComplete) {
		return nil
	}
	err = fmt.Errorf("reading %s-%d stopped at offset %d of %d: %w", s.Topic, s.Partition, next, s.To, err)
	if lastErr != nil {
		err = fmt.Errorf("%w: %w", err, lastErr)
	}
	return err
}
