package parse

import (
	"weir/infra/stack/applied"
	"weir/infra/stack/config"
)

// Record returns the record that an update with this config would store. lookup returns the value of a key, without its
// namespace, as Pulumi passes it to the program, or "" if the key is not set.
func Record(c config.Config, lookup func(key string) (value string, encrypted bool)) (applied.Record, error) {
	cluster, _ := lookup(config.KeyCluster)
	cluster, err := Merged(cluster, c.Included)
	return applied.New(c, cluster, lookup), err
}
