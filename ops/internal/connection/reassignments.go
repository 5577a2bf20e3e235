package connection

import (
	"context"

	"weir/provision/broker"
)

// Reassignments lists all reassignments in progress, whichever tool started them.
func (s *Session) Reassignments(ctx context.Context) ([]broker.Reassignment, error) {
	address, err := s.ControllerAddress(ctx)
	if err != nil {
		return nil, err
	}
	all, err := s.access().Reassignments(ctx, address)
	if err != nil {
		return nil, &QueryError{address, err}
	}
	return all, nil
}

// Reassign sends assignments to the controller; see [broker.Access.Reassign].
func (s *Session) Reassign(ctx context.Context, assignments []broker.Assignment) (broker.PartitionErrors, error) {
	address, err := s.ControllerAddress(ctx)
	if err != nil {
		return nil, err
	}
	errs, err := s.access().Reassign(ctx, address, assignments)
	if err != nil {
		return nil, &QueryError{address, err}
	}
	return errs, nil
}
