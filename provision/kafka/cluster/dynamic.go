package cluster

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"
)

// DynamicSettings returns all settings of a running broker that were set dynamically, for this broker or
// cluster-wide.
func (a *Admin) DynamicSettings(ctx context.Context, id int32) (map[string]string, error) {
	dynamic := map[string]string{}
	err := a.do(ctx, fmt.Sprintf("describing the dynamic configuration of broker %d", id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, nil)
		for name, setting := range current {
			if setting.persistent {
				dynamic[name] = setting.value
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return dynamic, nil
}
