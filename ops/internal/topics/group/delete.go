package group

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
)

// Delete deletes the group and its committed offsets. Kafka rejects the request if a consumer has joined in the
// meantime.
func (d Description) Delete(ctx context.Context, s *connection.Session) error {
	resp, err := connection.Query(ctx, s, d.coordinatorAddr, func(b *sarama.Broker) (*sarama.DeleteGroupsResponse, error) {
		return b.DeleteGroups(&sarama.DeleteGroupsRequest{Groups: []string{d.Name}})
	})
	if err != nil {
		return fmt.Errorf("delete group %s: %w", d.Name, err)
	}
	switch code, found := resp.GroupErrorCodes[d.Name]; {
	case !found:
		return fmt.Errorf("delete group %s: the coordinator's response does not include the group", d.Name)
	case code == sarama.ErrNonEmptyGroup:
		return fmt.Errorf("cannot delete group %s: a consumer has just joined it: %w", d.Name, code)
	case code != sarama.ErrNoError:
		return fmt.Errorf("group %s: %w", d.Name, code)
	}
	return nil
}
