package zookeeper

import (
	"fmt"
	"strings"

	"weir/provision/kafka/configdef"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// maxID is the largest myid, because ZooKeeper stores it in one byte of the session ID.
const maxID = 255

// minHeap is the smallest heap that a member can run with, in megabytes. ZooKeeper 3.8 on Java 17 ran out of
// memory with 8.
const minHeap = 9

// Validate returns all problems with the spec, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is required")
	}
	validateMembers(s.Members, &p)
	validatePorts(s, &p)
	for _, f := range []struct {
		path  string
		value int
	}{{"tickTime", s.TickTime}, {"initLimit", s.InitLimit}, {"syncLimit", s.SyncLimit}} {
		if f.value < 1 {
			p.Add(f.path, "must be positive, got %d", f.value)
		}
	}
	s.Service.Validate(managedKeyHint, &p)
	if size := systemd.HeapBytes(s.Heap) >> 20; size > 0 && size < minHeap {
		p.Add("heap", "must be at least %[2]dm, got %[1]s; 128m or more is recommended", s.Heap, minHeap)
	}
	configdef.Ensemble.Validate(configdef.ZooKeeper, "config", s.Config, &p)
	return p
}

func validateMembers(members []Member, p *problem.List) {
	if len(members) == 0 {
		p.Add("members", "must list at least one machine; use three to tolerate a machine failure")
	}
	machines, ids, addresses := map[string]int{}, map[int]int{}, map[string]int{}
	for i, m := range members {
		at := fmt.Sprintf("members[%d]", i)
		if m.Machine == "" {
			p.Add(at+".machine", "is required")
		} else if first, taken := machines[m.Machine]; taken {
			p.Add(at+".machine", "%s is already used by members[%d]; a machine can run only one member", m.Machine, first)
		} else {
			machines[m.Machine] = i
		}
		if m.ID < 1 || m.ID > maxID {
			p.Add(at+".id", "must be between 1 and %[2]d, got %[1]d", m.ID, maxID)
		} else if first, taken := ids[m.ID]; taken {
			p.Add(at+".id", "id %d is already used by members[%d]; ids must be unique", m.ID, first)
		} else {
			ids[m.ID] = i
		}
		if !address.Valid(m.Address) {
			p.Add(at+".address", "invalid address %q: expected a hostname or IP address without a port", m.Address)
		} else if first, taken := addresses[m.Address]; taken {
			p.Add(at+".address", "%s is already used by members[%d]; addresses must be unique", m.Address, first)
		} else {
			addresses[m.Address] = i
		}
	}
}

func validatePorts(s Spec, p *problem.List) {
	taken := map[int]string{}
	for _, f := range []struct {
		path string
		port int
	}{{"clientPort", s.ClientPort}, {"peerPort", s.PeerPort}, {"electionPort", s.ElectionPort}} {
		switch first, twice := taken[f.port]; {
		case f.port < 1 || f.port > 65535:
			p.Add(f.path, "invalid port %d: must be between 1 and 65535", f.port)
		case twice:
			p.Add(f.path, "port %d is already used as %s; the ports must differ", f.port, first)
		}
		taken[f.port] = f.path
	}
}

// managed maps each key that weir sets to a hint about what to use instead.
var managed = map[string]string{
	"tickTime":               "use the tickTime field instead",
	"initLimit":              "use the initLimit field instead",
	"syncLimit":              "use the syncLimit field instead",
	"dataDir":                "use the layout.dataDir field instead",
	"clientPort":             "use the clientPort field instead",
	"dynamicConfigFile":      "dynamic reconfiguration is not supported, so use the members field instead",
	"4lw.commands.whitelist": "remove it, because the health checks depend on these commands",
}

// managedKeyHint returns the hint for a managed key, or "" if the key is allowed.
func managedKeyHint(key string) string {
	if strings.HasPrefix(key, "server.") {
		return "use the members field instead"
	}
	return managed[key]
}
