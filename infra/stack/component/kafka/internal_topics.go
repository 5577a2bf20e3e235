package kafka

import (
	"fmt"
	"strconv"
	"strings"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/provision/kafka"
	"weir/provision/kafka/data/internaltopic"
)

// checkInternalReplicas rejects replication factors for Kafka's internal topics with which ops verify would fail. An
// adopted cluster only gets a warning, because its file has to describe the brokers as they are.
func checkInternalReplicas(c config.Config, w *component.Warnings) {
	problems := &w.Unsafe
	if c.Kafka.Adopt {
		problems = &w.Durability
	}
	want := internaltopic.Replicas(len(c.Kafka.Brokers))
	keys := []string{"offsets.topic.replication.factor", "transaction.state.log.replication.factor", kafka.ShareFactorKey}
	check := func(section string, settings config.Settings) {
		for _, key := range keys {
			if n, err := strconv.Atoi(strings.TrimSpace(settings[key])); err == nil && n < want {
				problems.Add(fmt.Sprintf("%s.config[%q]", section, key),
					"is %d, but `ops verify` requires %d replicas for an internal topic; remove this line", n, want)
			}
		}
	}
	check("kafka", c.Kafka.Config)
	for i, o := range c.Kafka.Overrides {
		check(overridePath(i), o.Config)
	}
}
