package opsconn

import (
	"path"

	"weir/provision/remote"
	"weir/provision/zookeeper"
)

// Ensemble returns the declared ZooKeeper ensemble, which the cluster must have.
func (s *Session) Ensemble() zookeeper.Ensemble {
	z := s.Cluster.ZooKeeper
	e := zookeeper.Ensemble{
		ClientPort: z.ClientPort, Dialer: func(string) remote.Dialer { return s }, Runner: func(machine string) remote.Runner { return s.On(machine) },
	}
	if e.Spec.Layout.DataDir = z.DataDir; z.ConfigFile != "" {
		e.Spec.Layout.ConfigDir = path.Dir(z.ConfigFile)
	}
	for _, m := range s.Cluster.Machines {
		if id, ok := z.Members[m.Name]; ok {
			e.Members = append(e.Members, zookeeper.Member{Machine: m.Name, ID: id, Address: m.Address})
		}
	}
	return e
}
