package stack

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/hint"
)

// exclude removes machines from a decoded config before defaults are applied. Any remaining references to them
// are reported by validation.
func (c *Config) exclude(names []string) {
	named := func(name string) bool { return slices.Contains(names, name) }
	c.Machines = slices.DeleteFunc(c.Machines, func(m Machine) bool { return named(m.Name) })
	if k := c.Kafka; k != nil {
		maps.DeleteFunc(k.Brokers, func(name string, _ int32) bool { return named(name) })
		maps.DeleteFunc(k.Controllers, func(name string, _ int32) bool { return named(name) })
	}
	if c.ZooKeeper != nil {
		maps.DeleteFunc(c.ZooKeeper.Members, func(name string, _ int) bool { return named(name) })
	}
	if c.HDFS != nil {
		c.HDFS.DataNodes = slices.DeleteFunc(c.HDFS.DataNodes, named)
	}
	if c.Spark != nil {
		c.Spark.Workers = slices.DeleteFunc(c.Spark.Workers, named)
	}
}

// Without parses the config file again with the given machines excluded. It fails if that would change the role
// of any other machine: an empty list defaults to all machines, and implicit IDs depend on the order of the
// machines.
func (c Config) Without(src Source, file []byte, machines []string) (Config, error) {
	for _, name := range machines {
		if !slices.ContainsFunc(c.Machines, func(m Machine) bool { return m.Name == name }) {
			return c, fmt.Errorf("cannot exclude machine %s: it is not listed under machines", name)
		}
	}
	without := "cannot exclude " + strings.Join(machines, ", ")
	if keys := c.emptied(machines); len(keys) > 0 {
		return c, hint.Wrap(fmt.Errorf("%s: no machines would remain in %s", without, strings.Join(keys, ", ")),
			"exclude fewer machines, or assign these roles to other machines in the stack file")
	}
	src.Without = machines
	rest, err := ParseFile(src, file)
	if err != nil {
		return rest, fmt.Errorf("%s: %w", without, err)
	}
	if c.Kafka != nil {
		err = sameIDs("kafka.brokers", "broker", c.Kafka.Brokers, rest.Kafka.Brokers)
	}
	if err == nil && c.ZooKeeper != nil {
		err = sameIDs("zookeeper.members", "member", c.ZooKeeper.Members, rest.ZooKeeper.Members)
	}
	if err != nil {
		return rest, fmt.Errorf("%s: %w", without, err)
	}
	return rest, nil
}

// emptied returns the keys that would have no machines left, whether listed explicitly or by default, after
// excluding out.
func (c Config) emptied(out []string) (keys []string) {
	stays := func(name string) bool { return !slices.Contains(out, name) }
	for key, names := range c.servers() {
		if len(names) > 0 && !slices.ContainsFunc(names, stays) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// servers returns the machines for each key that has a default selection of machines.
func (c Config) servers() map[string][]string {
	of := map[string][]string{}
	if k := c.Kafka; k != nil {
		of["kafka.brokers"], of["kafka.controllers"] = slices.Collect(maps.Keys(k.Brokers)), slices.Collect(maps.Keys(k.Controllers))
	}
	if z := c.ZooKeeper; z != nil {
		of["zookeeper.members"] = slices.Collect(maps.Keys(z.Members))
	}
	if h := c.HDFS; h != nil {
		of["hdfs.nameNode"], of["hdfs.dataNodes"] = []string{h.NameNode}, h.DataNodes
	}
	if s := c.Spark; s != nil {
		of["spark.master"], of["spark.workers"] = []string{s.Master}, s.Workers
	}
	if m := c.Monitoring; m != nil {
		of["monitoring.prometheus"] = []string{m.Prometheus}
	}
	return of
}

// sameIDs returns an error if any ID differs from its value in the full config.
func sameIDs[N int | int32](key, server string, whole, rest map[string]N) error {
	for _, name := range slices.Sorted(maps.Keys(rest)) {
		if whole[name] != rest[name] {
			return hint.Wrap(fmt.Errorf("the id of %s %d on %s would change to %d", server, whole[name], name, rest[name]),
				"declare the %s ids explicitly under %s", server, key)
		}
	}
	return nil
}
