// Package hdfs adds HDFS to the ops commands.
package hdfs

import (
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/hdfs"
	"weir/provision/inventory"
)

// Descriptor describes HDFS to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: hdfs.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return c.HDFS != nil },
		Check: &descriptor.Check{
			Title: "HDFS is writable, DataNodes are live, blocks are fully replicated",
			Limit: checkLimit, Layer: descriptor.Storage, Run: check, InStatus: true,
		},
		Restart: &descriptor.Restart{
			Usage: "restart HDFS instead of Kafka: the DataNodes, then the NameNode",
			Help: `With --hdfs, the HDFS servers are restarted instead. Each DataNode is restarted once all others are
live and it does not hold the only replica of any block. The NameNode is restarted last.`,
			Groups:  []descriptor.Group{{Services: []string{hdfs.DataNode, hdfs.Secondary, hdfs.NameNode}, Guard: guard}},
			Outcome: "every DataNode is live and every block is readable",
		},
	}
}

func guard(s *opsconn.Session) fleet.Restarter {
	return hdfs.FileSystem{Spec: hdfs.SpecFromInventory(s.Cluster), On: func(machine string) hdfs.Machine { return s.On(machine) }}
}
