package policy

import (
	"context"
	"fmt"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
)

// checkDynamicClasses refuses to change or remove a plugin that a dynamic setting may depend on. An unresponsive
// broker does not block the change, which may be what repairs it.
func checkDynamicClasses(ctx context.Context, admin *cluster.Admin, spec kafka.Spec, previous []kafka.Spec, warn func(string)) error {
	if !slices.ContainsFunc(previous, spec.ReplacesPlugins) {
		return nil
	}
	for _, b := range spec.Brokers {
		ctx, cancel := adminpool.LimitDescribe(ctx)
		dynamic, err := admin.DynamicSettings(ctx, b.ID)
		cancel()
		if err != nil {
			warn(fmt.Sprintf("cannot check whether a dynamic setting of broker %d needs a plugin: %v", b.ID, err))
		} else if err := spec.CheckDynamicClasses(b, dynamic); err != nil {
			return err
		}
	}
	return nil
}
