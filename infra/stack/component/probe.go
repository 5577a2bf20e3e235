package component

import "weir/infra/stack/config"

// Monitored is a server whose health weir's metrics exporter reports.
type Monitored interface {
	Server
	// Probe returns the address at which an exporter on the given machine can query the server, if there is one.
	Probe(c config.Config, from string) (_ Probe, reachable bool)
}

// Probe is a server that the exporter queries.
type Probe struct {
	// Component is the name of the server's component. It selects the alerts to install, and is the name of the
	// exporter's flag for Address.
	Component string
	Address   string
}
