package adopt

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/remote/address"
)

// clientListener is a listener of one broker, other than the inter-broker and controller listeners.
type clientListener struct {
	kafka.Listener
	machine string
	// host and port are the advertised address.
	host string
	port int
	// allInterfaces is true if the listener binds to all interfaces although the inter-broker listener does not.
	allInterfaces bool
	// external is true if the listener binds or is advertised differently from the inter-broker listener.
	external bool
}

// externalListeners turns each listener that any broker advertises at another address into an external listener.
func (j *evaluator) externalListeners() {
	k := &j.found.Kafka
	k.Listeners = slices.DeleteFunc(k.Listeners, func(l kafka.Listener) bool {
		all := slices.DeleteFunc(slices.Clone(j.clientListeners), func(c clientListener) bool { return c.Name != l.Name })
		if !slices.ContainsFunc(all, func(c clientListener) bool { return c.external }) {
			return false
		}
		k.ExternalListeners = append(k.ExternalListeners, j.externalListener(all))
		return true
	})
}

// externalListener combines the same listener of all brokers.
func (j *evaluator) externalListener(all []clientListener) kafka.ExternalListener {
	x := kafka.ExternalListener{Name: all[0].Name, Protocol: all[0].Protocol, Port: all[0].Port}
	binds, patterns, addresses := map[string]string{}, []string{}, map[string]string{}
	for _, c := range all {
		binds[c.machine] = "the broker's address"
		if c.allInterfaces {
			binds[c.machine], x.Bind = "all interfaces", "0.0.0.0"
		}
		addresses[c.machine], patterns = address.WithPort(c.host, c.port), append(patterns, j.pattern(c))
	}
	j.same("kafka bind address of listener "+x.Name, binds)
	if patterns = slices.Compact(patterns); len(patterns) == 1 && len(all) > 1 {
		x.Advertised = patterns[0]
	} else {
		x.Machines = addresses
	}
	return x
}

// pattern returns an advertised address with placeholders. If all brokers yield the same, a new broker needs no entry.
func (j *evaluator) pattern(c clientListener) string {
	host := c.host
	if rest, named := strings.CutPrefix(host, c.machine+"."); named {
		host = "{machine}." + rest
	}
	brokers := j.found.Kafka.Brokers
	id := int(brokers[slices.IndexFunc(brokers, func(b kafka.Broker) bool { return b.Machine == c.machine })].ID)
	if host != c.host || c.port < id {
		return address.WithPort(host, c.port)
	}
	return strings.TrimSuffix(address.WithPort(host, 0), "0") + fmt.Sprintf("{%d+id}", c.port-id)
}
