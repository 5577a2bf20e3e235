package verify

import (
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
)

// machine returns the named machine, even if it is not declared.
func (c *checker) machine(name string) inventory.Machine { return report.MachineOf(c.cluster, name) }

// brokerMachine returns the machine of the broker with the given ID, or "" if the broker is not declared.
func brokerMachine(c inventory.Cluster, id int32) string {
	if c.Kafka != nil {
		for name, declared := range c.Kafka.Brokers {
			if declared == id {
				return name
			}
		}
	}
	return ""
}

// kafkaLog returns the command that shows the log of a broker.
func kafkaLog(c inventory.Cluster, id int32) string {
	if m, err := c.Machine(brokerMachine(c, id)); err == nil {
		return report.LogOf(m, c.Kafka.Unit)
	}
	return "`ops status`"
}
