package config

import (
	"maps"
	"slices"

	"weir/infra/stack/carry"
	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/kafka"
)

// KeyConnect is the key prefix for the secrets of connectors and mirrors, such as connect.ordersDb.
const KeyConnect = "connect."

// ConnectSecretOf returns the name in a connect.NAME key, or "" for any other key.
func ConnectSecretOf(key string) string { return afterPrefix(KeyConnect, key) }

// ConnectorSet returns the declared connectors and mirrors.
func (c Config) ConnectorSet() (s connector.Set) {
	if c.Connect == nil {
		return s
	}
	for _, declared := range c.Connect.Connectors {
		var one connector.Connector
		carry.Copy(&one, declared)
		s.Connectors = append(s.Connectors, one)
	}
	for _, declared := range c.Connect.Mirrors {
		one := connector.Mirror{From: connector.Source(declared.From)}
		carry.Copy(&one, declared)
		s.Mirrors = append(s.Mirrors, one)
	}
	return s
}

// ConnectCreates reports whether the connect section implies a topic that was found in the cluster. Declaring a
// mirrored topic would make the mirror and ops up overwrite each other's settings. replicas is the default
// replication factor.
func (c Config) ConnectCreates(t kafka.Topic, replicas int16) bool {
	if c.Connect == nil {
		return false
	}
	return slices.ContainsFunc(connect.Topics(), func(own kafka.Topic) bool {
		return own.Name == t.Name && own.Partitions == t.Partitions && t.ReplicationFactor == replicas && maps.Equal(own.Config, t.Config)
	}) || slices.ContainsFunc(c.ConnectorSet().Mirrors, func(m connector.Mirror) bool {
		return m.TopicFilter()(t.Name) || t.Name == m.SyncsTopic() || t.Name == m.CheckpointsTopic()
	})
}
