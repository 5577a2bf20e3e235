package verify

import (
	"weir/provision/inventory"
	"weir/provision/remote"
)

// sshTo returns the command line that runs a command on a machine as root, or that logs in
// where the command is empty, as an operator types it.
func sshTo(m inventory.Machine, command string) string {
	if command == "" {
		return m.Host.SSHCommand("")
	}
	return "ops exec --machine " + remote.Quote(m.Name) + " --root -- " + remote.Quote(command)
}

// logOf returns the command that shows why a unit is in its state: a server that systemd has
// restarted writes hundreds of lines as it starts, its settings among them.
func logOf(m inventory.Machine, unit string) string {
	return sshTo(m, "journalctl -u "+remote.Quote(unit)+" -n 1000 --no-pager | grep -vE ' INFO |[[:space:]][[:alnum:]._-]+ =( |$)' | tail -n 50")
}

// machine returns the declared machine of that name; the zero Machine with the name
// where there is none, so that a message is never lost.
func (c *checker) machine(name string) inventory.Machine {
	m, err := c.cluster.Machine(name)
	if err != nil {
		m.Name = name
	}
	return m
}

// brokerMachine names the machine of a broker id, or "" where it is not declared.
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
	return "ops status"
}
