package connect

import "slices"

// enoughBootstrapServers is the number of brokers from which a worker gains nothing by knowing more of them.
const enoughBootstrapServers = 3

// Bootstrap returns the bootstrap servers for workers that run with the previous ones. A worker reads them only when it
// starts and discovers the other brokers, so they are kept when brokers are added. They change if one of them is no longer a
// broker, because another cluster could get its address.
func Bootstrap(previous, brokers []string) []string {
	removed := slices.ContainsFunc(previous, func(server string) bool { return !slices.Contains(brokers, server) })
	if removed || len(previous) < min(enoughBootstrapServers, len(brokers)) {
		return brokers
	}
	return previous
}
