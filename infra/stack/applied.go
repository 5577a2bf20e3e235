package stack

import (
	"weir/infra/internal/applied"
	"weir/infra/internal/clusterresource"
	"weir/infra/internal/config"
	"weir/infra/internal/parse"
)

// AppliedOutput is the name of the secret stack output that holds the [Record] of the last successful update, in JSON.
// AppliedDigestOutput holds its digest.
const (
	AppliedOutput       = applied.Output
	AppliedDigestOutput = applied.DigestOutput
)

// RecordVersion is the version of the format of a [Record].
const RecordVersion = applied.Version

// Record holds the keys of a stack's configuration that [Program] reads, with their secrets in plaintext.
type Record = applied.Record

// Record returns the record that an update with this config would store. lookup returns the value of a key, without its
// namespace, as Pulumi passes it to the program, or "" if the key is not set.
func (c Config) Record(lookup func(key string) (value string, encrypted bool)) (Record, error) {
	cluster, _ := lookup(config.KeyCluster)
	cluster, err := parse.Merged(cluster, c.Included)
	return applied.New(config.Config(c), cluster, lookup), err
}

// ParseApplied is like [Parse], but reads the record of the named Cluster resource, whose stack has the given state
// file. The config has no usable secrets, and need not have host keys.
func ParseApplied(src Source, r Record, resource, stateFile string) (Config, error) {
	return exported(clusterresource.AppliedConfig(r, resource, stateFile, src))
}
