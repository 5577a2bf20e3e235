package inventory

import (
	"cmp"

	"weir/provision/machine/layout"
)

// Complete fills in weir's default unit names and paths for fields that a handwritten inventory omits.
func (c *Cluster) Complete() {
	const kafka, zookeeper = "kafka", "zookeeper"
	if k := c.Kafka; k != nil {
		l := layout.Default(kafka)
		k.Unit, k.Home = cmp.Or(k.Unit, "weir-kafka.service"), cmp.Or(k.Home, "/opt/weir/kafka/current")
		k.DataDir, k.ConfigFile = cmp.Or(k.DataDir, l.DataDir), cmp.Or(k.ConfigFile, l.ConfigDir+"/server.properties")
	}
	if z := c.ZooKeeper; z != nil {
		l := layout.Default(zookeeper)
		z.Unit = cmp.Or(z.Unit, "weir-zookeeper.service")
		z.DataDir, z.ConfigFile = cmp.Or(z.DataDir, l.DataDir), cmp.Or(z.ConfigFile, l.ConfigDir+"/zookeeper.properties")
	}
}
