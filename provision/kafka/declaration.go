package kafka

import (
	"weir/provision/remote"
)

// Declaration is a spec together with the connection settings of its machines.
type Declaration struct {
	// Spec has its defaults applied.
	Spec Spec
	// Hosts is keyed by machine, and covers the brokers and the dedicated controllers.
	Hosts map[string]remote.Host
}
