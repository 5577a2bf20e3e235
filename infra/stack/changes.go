package stack

import (
	"weir/infra/internal/catalog"
	"weir/infra/internal/config"
)

// How classifies the effect of changing a key on a running cluster.
type How = config.How

// Change describes the effect of changing one key.
type Change = config.Change

// The possible effects of changing a key.
const (
	// Live changes interrupt neither the brokers nor ZooKeeper.
	Live = config.Live
	// Rolls changes cause a rolling restart of the servers that read the key.
	Rolls = config.Rolls
	// Steps changes are applied in several stages, in an order that preserves the data.
	Steps = config.Steps
	// Refused changes make preview and up fail before anything is modified.
	Refused = config.Refused
)

// Changes returns the effect of changing each key, indexed by type and key name, such as
// "ZooKeeper.clientPort". The table is only descriptive; the components enforce refusals through the settings
// that they declare as [weir/provision/machine.Fixed].
func Changes() map[string]Change { return catalog.Changes() }
