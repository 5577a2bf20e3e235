package opsconn

import (
	"cmp"
	"context"
	"errors"

	"weir/provision/kafka/client/adminapi"
)

// Reassignments lists all reassignments in progress, whichever tool started them.
func (s *Session) Reassignments(ctx context.Context) ([]adminapi.Reassignment, error) {
	return toController(ctx, s, func(address string) ([]adminapi.Reassignment, error) { return s.Access().Reassignments(ctx, address) })
}

// Reassign sends assignments to the controller; see [adminapi.Access.Reassign].
func (s *Session) Reassign(ctx context.Context, assignments []adminapi.Assignment) (adminapi.PartitionErrors, error) {
	return toController(ctx, s, func(address string) (adminapi.PartitionErrors, error) {
		return s.Access().Reassign(ctx, address, assignments)
	})
}

// toController calls send with the address of the current [Session.ControllerEndpoint].
func toController[T any](ctx context.Context, s *Session, send func(address string) (T, error)) (result T, _ error) {
	view, err := s.AnyMetadata(ctx)
	if err = cmp.Or(err, view.Err()); err != nil {
		return result, err
	}
	_, address, known := s.ControllerEndpoint(view)
	if !known {
		return result, errors.New("the cluster has no active controller")
	}
	if result, err = send(address); err != nil {
		return result, &QueryError{address, err}
	}
	return result, nil
}
