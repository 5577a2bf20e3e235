package acl

import (
	"context"
	"maps"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/access"
)

// UndeclaredQuotas returns the cluster's quotas except the declared ones, which are keyed by the users' names in Kafka.
func UndeclaredQuotas(ctx context.Context, s *opsconn.Session, declared map[string]map[string]float64) ([]access.Limits, error) {
	admin, err := s.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	all, err := admin.Quotas(ctx)
	for _, l := range all {
		maps.DeleteFunc(l.Quotas, func(name string, _ float64) bool { _, is := declared[l.User][name]; return is })
	}
	return slices.DeleteFunc(all, func(l access.Limits) bool { return len(l.Quotas) == 0 }), err
}

// DeleteQuotas removes the quotas.
func DeleteQuotas(ctx context.Context, s *opsconn.Session, all []access.Limits) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	for _, l := range all {
		if err := admin.RemoveQuotas(ctx, l); err != nil {
			return err
		}
	}
	return nil
}
