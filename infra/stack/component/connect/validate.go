package connect

import (
	"fmt"
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/kafka"
	"weir/provision/kafka/data/internaltopic"
)

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	section := c.Config.Connect
	if c.Config.Kafka == nil {
		c.Add("connect", "requires a kafka section; add kafka: {}")
		return
	}
	c.MachinesOrAll("connect.machines", &section.Machines)
	c.Port("connect.port", &section.Port, connect.DefaultPort)
	for _, p := range c.Config.ConnectorSet().Validate() {
		c.Add("connect."+p.Path, "%s", p.Message)
	}
	if v, known := kafka.LookUp(c.Config.Kafka.Version); known && !v.Features.Has(kafka.Transactions) {
		c.Add("connect", "requires Kafka 3.9 or later, but kafka.version is %s", v.Name)
	}
	checkReservedNames(c)
}

// checkReservedNames rejects a job that would share the workers' user, and internal topics that would lose data.
func checkReservedNames(c *validate.Checker) {
	for i, j := range c.Config.Jobs {
		if j.Name == connect.Component {
			c.Add(fmt.Sprintf("jobs[%d].name", i), "job name %s is reserved when the connect section is present; choose a different name", j.Name)
		}
	}
	for i, t := range c.Config.Topics {
		if !slices.ContainsFunc(connect.Topics(), func(own kafka.Topic) bool { return own.Name == t.Name }) {
			continue
		}
		if err := internaltopic.CheckPolicy(t.Name, t.Config); err != nil {
			c.Add(fmt.Sprintf("topics[%d].config", i), "%v", err)
		}
		if err := internaltopic.CheckPartitionCount(t.Name, t.Partitions); err != nil {
			c.Add(fmt.Sprintf("topics[%d].partitions", i), "%v", err)
		}
	}
}

// ValidateSpec implements [component.Server].
func (Component) ValidateSpec(c *validate.Checker) {
	s, servers := spec(*c.Config), map[string][]string{}
	for _, w := range s.Workers {
		servers["workers"] = append(servers["workers"], w.Machine)
	}
	c.AddSpecProblems(validate.Section{Key: "connect", Servers: servers}, connect.Validate(s))
}

// Settings returns the settings of the workers, connectors and mirrors.
func (Component) Settings(c config.Config) map[string]component.Settings {
	all := map[string]component.Settings{"connect.config": {Values: c.Connect.Config}}
	for i, one := range c.Connect.Connectors {
		all[fmt.Sprintf("connect.connectors[%d].config", i)] = component.Settings{Values: one.Config}
	}
	for i, one := range c.Connect.Mirrors {
		all[fmt.Sprintf("connect.mirrors[%d].config", i)] = component.Settings{Values: one.Config}
	}
	return all
}

// Warn reports exposed secrets, and connectors for which no ACLs can be derived.
func (Component) Warn(c config.Config, w *component.Warnings) {
	w.Permissions = append(w.Permissions, validate.PlaintextSecrets("connect", c.Connect.JVMOptions)...)
	for _, p := range c.ConnectorSet().Exposures() {
		w.Unsafe.Add("connect."+p.Path, "%s", p.Message)
	}
	for i, m := range c.Connect.Mirrors {
		if j := slices.IndexFunc(m.Topics, connector.NeedsWildcard); j >= 0 && hasUser(c) {
			w.Permissions.Add(fmt.Sprintf("connect.mirrors[%d].topics[%d]", i, j), "has no fixed prefix, so the workers get ACLs for all topics")
		}
	}
	for i, one := range c.ConnectorSet().Connectors {
		at := fmt.Sprintf("connect.connectors[%d]", i)
		switch sink := connector.IsSink(one.Config); {
		case !hasUser(c):
		case sink && len(one.Reads()) == 0:
			w.Permissions.Add(at, "its settings do not reveal which topics it reads, so it gets no ACLs for them; list them under read")
		case !sink && len(one.Writes()) == 0:
			w.Permissions.Add(at, "its settings do not reveal which topics it writes, so it gets no ACLs for them; list them under write")
		}
	}
}
