package model

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/broker"
)

// demotionSettings returns the sorted names of the settings that record demotions.
func (s *state) demotionSettings() (names []string) {
	for key := range s.cluster.configs {
		if key.resource == "" && strings.HasPrefix(key.name, broker.DemotionPrefix) {
			names = append(names, key.name)
		}
	}
	slices.Sort(names)
	return names
}

// demotionConfigs omits the values, because Kafka treats an unknown setting as sensitive.
func (s *state) demotionConfigs() (all []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, name := range s.demotionSettings() {
		all = append(all, kmsg.DescribeConfigsResponseResourceConfig{Name: name, IsSensitive: true, Source: kmsg.ConfigSourceDynamicDefaultBrokerConfig})
	}
	return all
}
