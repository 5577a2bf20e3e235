package verify

import (
	"weir/provision/inventory"
	"weir/provision/remote"
)

// sshTo returns the command line that an operator would type to run command on a machine as root. If command is
// empty, it returns the ssh command to log in.
func sshTo(m inventory.Machine, command string) string {
	if command == "" {
		return m.Host.SSHCommand("")
	}
	return "`ops exec --machine " + remote.Quote(m.Name) + " --root -- " + remote.Quote(command) + "`"
}

// logOf returns a command that shows the relevant part of a unit's log. It filters out the hundreds of INFO and
// config lines that a server prints on every restart.
func logOf(m inventory.Machine, unit string) string {
	return sshTo(m, "journalctl -u "+remote.Quote(unit)+" -n 1000 --no-pager | grep -vE ' INFO |[[:space:]][[:alnum:]._-]+ =( |$)' | tail -n 50")
}

// machine returns the named machine. If it is not declared, it returns a Machine with only the name set, so
// that the finding can still be reported.
func (c *checker) machine(name string) inventory.Machine {
	m, err := c.cluster.Machine(name)
	if err != nil {
		m.Name = name
	}
	return m
}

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
		return logOf(m, c.Kafka.Unit)
	}
	return "`ops status`"
}
