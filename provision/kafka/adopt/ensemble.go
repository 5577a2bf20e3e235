package adopt

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/properties"
	"weir/provision/zookeeper"
)

func parseProperties(text string) (map[string]string, error) { return properties.Parse(text) }

// peer is a parsed server.N=HOST:PEER:ELECTION line.
type peer struct {
	host           string
	peer, election string
	rest           string // the optional role or client address (ZooKeeper 3.5)
}

// zookeeperDefaults holds ZooKeeper's default values for the settings that weir writes (see "Configuration
// Parameters" in the ZooKeeper Administrator's Guide).
var zookeeperDefaults = map[string]string{
	"tickTime": "3000", "autopurge.snapRetainCount": "3", "autopurge.purgeInterval": "0", "maxClientCnxns": "60", "admin.enableServer": "true",
}

func zookeeperManaged(key string) bool {
	return strings.HasPrefix(key, "server.") || slices.Contains([]string{
		"dataDir", "clientPort", "tickTime", "initLimit", "syncLimit", "4lw.commands.whitelist",
	}, key)
}

// zookeeperUnsupported reports whether a setting belongs to a kind of ensemble that weir does not support.
func zookeeperUnsupported(key string) bool {
	if slices.Contains([]string{"dataLogDir", "dynamicConfigFile", "peerType", "clientPortAddress", "portUnification"}, key) {
		return true
	}
	return slices.ContainsFunc([]string{"group.", "weight.", "ssl.", "secureClientPort", "sslQuorum", "quorum.", "authProvider", "sasl"},
		func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

func (j *evaluator) ensemble(members []Server) {
	lists := map[string]map[int]peer{}
	for i := range members {
		m := &members[i]
		j.data(m, "dataDir", m.settings["dataDir"])
		lists[m.Machine] = j.peers(*m)
	}
	j.found.ZooKeeper = zookeeper.Spec{
		Cluster:    "adopted",
		ClientPort: j.number(members, "zookeeper", "clientPort", "2181"), TickTime: j.number(members, "zookeeper", "tickTime", zookeeperDefaults["tickTime"]),
		InitLimit: j.number(members, "zookeeper", "initLimit", "5"), SyncLimit: j.number(members, "zookeeper", "syncLimit", "2"),
	}
	j.found.ZooKeeper.Service = jvm.Service{
		Adopt: true, Layout: dataLayout(j.dataDir("zookeeper dataDir", members)), Release: machine.Release{Root: "/opt/weir/zookeeper"},
	}
	j.membership(members, lists)
	j.lists = lists
}

// ensembleSettings determines the remaining settings. The addresses must already be known.
func (j *evaluator) ensembleSettings(members []Server) {
	spec := &j.found.ZooKeeper
	states, err := zookeeper.States(*spec)
	if err != nil {
		j.add("zookeeper", "%v", err)
	}
	spec.Config = j.extraSettings("zookeeper", members, contents(states, "zookeeper.properties"), zookeeperDefaults, zookeeperManaged, zookeeperUnsupported)
	if slices.ContainsFunc(spec.Members, func(z zookeeper.Member) bool { return len(spec.Members) > 1 && j.loopback(z.Machine, z.Address) }) {
		spec.Config["quorumListenOnAllIPs"] = "true" // otherwise a member would bind only to the loopback address
	}
	spec.Heap, spec.JVMOptions = j.jvm("zookeeper", members)
	for _, m := range members {
		if words := m.settings["4lw.commands.whitelist"]; words != "" {
			j.differs("zookeeper: 4lw.commands.whitelist changes from %s to conf, mntr, ruok and srvr", words)
		}
		for _, z := range spec.Members {
			// The health gates compare the server lists of all members that expose them.
			if host := j.lists[m.Machine][z.ID].host; host != "" && host != z.Address && exposesConf(m) {
				j.add(m.Machine, "server.%d would change from %s to %s, and health checks would report mismatched server "+
					"lists; remove conf or * from 4lw.commands.whitelist, restart the members and retry",
					z.ID, host, z.Address)
			}
		}
	}
}

// exposesConf reports whether a member allows the conf command, which returns its server list.
func exposesConf(m Server) bool {
	return slices.ContainsFunc(strings.Split(m.settings["4lw.commands.whitelist"], ","), func(w string) bool {
		return strings.TrimSpace(w) == "*" || strings.TrimSpace(w) == "conf"
	})
}

// peers parses a member's server.N lines.
func (j *evaluator) peers(m Server) map[int]peer {
	list := map[int]peer{}
	for _, key := range slices.Sorted(maps.Keys(m.settings)) {
		number, ok := strings.CutPrefix(key, "server.")
		if !ok {
			continue
		}
		id, err := strconv.Atoi(number)
		p, valid := parsePeer(m.settings[key])
		switch {
		case err != nil || !valid:
			j.add(m.Machine, "invalid setting %s=%s: expected HOST:PORT:PORT", key, m.settings[key])
			continue
		case strings.Contains(m.settings[key], ";"):
			j.add(m.Machine, "%s has a client address after the semicolon, which is not supported; set clientPort instead, restart the members and retry", key)
		case p.rest == "observer":
			j.add(m.Machine, "%s is an observer; only participants are supported", key)
		}
		list[id] = p
	}
	return list
}

// parsePeer parses HOST:PEER:ELECTION, optionally followed by :ROLE and ;CLIENT_ADDRESS. An IPv6 host is
// enclosed in brackets.
func parsePeer(text string) (peer, bool) {
	text, _, _ = strings.Cut(text, ";")
	host, rest, ok := strings.Cut(text, ":")
	if inside, after, bracketed := strings.Cut(strings.TrimPrefix(text, "["), "]:"); bracketed {
		host, rest = inside, after
	}
	ports := strings.Split(rest, ":")
	if !ok || host == "" || len(ports) < 2 || len(ports) > 3 {
		return peer{}, false
	}
	p := peer{host: strings.ToLower(host), peer: ports[0], election: ports[1]}
	if len(ports) == 3 {
		p.rest = ports[2]
	}
	return p, true
}

// membership determines the ensemble's members. It checks that every listed server was found, that each one's
// myid is in its list, and that all lists match.
func (j *evaluator) membership(members []Server, lists map[string]map[int]peer) {
	z := &j.found.ZooKeeper
	if len(members) == 1 && len(lists[members[0].Machine]) < 2 {
		m := members[0]
		id, _ := strconv.Atoi(cmp.Or(j.machines[m.Machine].Data[m.Data].MyID, "1"))
		z.Members = []zookeeper.Member{{Machine: m.Machine, ID: id, Address: lists[m.Machine][id].host}}
		return
	}
	byID, peers, elections := map[int]string{}, map[string]string{}, map[string]string{}
	for _, m := range members {
		id, ok := j.myID(m, lists[m.Machine])
		if other := byID[id]; ok && other != "" {
			j.add(m.Machine, "myid %d is also used on %s; give each member a unique id and retry", id, other)
			continue
		} else if !ok {
			continue
		}
		byID[id] = m.Machine
		own := lists[m.Machine][id]
		peers[m.Machine], elections[m.Machine] = own.peer, own.election
		z.Members = append(z.Members, zookeeper.Member{Machine: m.Machine, ID: id, Address: j.memberAddress(m, id, members, lists)})
	}
	z.PeerPort, z.ElectionPort = atoi(j.same("zookeeper peer port", peers)), atoi(j.same("zookeeper election port", elections))
	j.sameLists(members, byID, lists)
}

// myID returns the ID in the member's myid file, and whether it appears in the member's server list.
func (j *evaluator) myID(m Server, list map[int]peer) (int, bool) {
	text := j.machines[m.Machine].Data[m.Data].MyID
	id, err := strconv.Atoi(text)
	switch {
	case text == "":
		j.add(m.Machine, "%s/myid does not exist; every member of an ensemble requires it", m.Data)
	case err != nil:
		j.add(m.Machine, "%s/myid contains %q, which is not a valid id", m.Data, text)
	case list[id] == peer{}:
		j.add(m.Machine, "%s/myid is %d, but %s has no server.%[2]d; correct the file that was modified after the member started", m.Data, id, m.ConfigFile())
	default:
		return id, true
	}
	return id, false
}

// memberAddress returns the address that the other members use to reach a member. Its own server list may have
// the wildcard address instead.
func (j *evaluator) memberAddress(m Server, id int, members []Server, lists map[string]map[int]peer) string {
	own := lists[m.Machine][id].host
	if !wildcard(own) {
		return own
	}
	for _, other := range members {
		if host := lists[other.Machine][id].host; host != "" && !wildcard(host) {
			return host
		}
	}
	return own
}

// sameLists reports server lists that differ, and listed IDs that no member has.
func (j *evaluator) sameLists(members []Server, byID map[int]string, lists map[string]map[int]peer) {
	for _, m := range members {
		for _, id := range slices.Sorted(maps.Keys(lists[m.Machine])) {
			host := lists[m.Machine][id].host
			if byID[id] == "" {
				j.add(m.Machine, "server.%d is %s, but none of the specified machines has that myid; include that machine or remove it from the ensemble", id, host)
			} else if !wildcard(host) && !slices.ContainsFunc(j.found.ZooKeeper.Members, func(z zookeeper.Member) bool { return z.ID == id && j.sameMachine(m.Machine, host, z.Address) }) {
				j.add(m.Machine, "server.%d is %s on this machine but a different host on %s; correct the server list, restart the member and retry", id, host, byID[id])
			}
		}
		if missing := len(byID) - len(lists[m.Machine]); missing > 0 {
			j.add(m.Machine, "the server list in %s has size %d, but %d members are running; they do not form a single ensemble", m.ConfigFile(), len(lists[m.Machine]), len(byID))
		}
	}
}

// hostOf returns the lowercase host of a host:port address.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return strings.ToLower(host)
}

func wildcard(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }

// dataDir returns the data directory, which must be the same on all servers.
func (j *evaluator) dataDir(what string, servers []Server) string {
	dirs := map[string]string{}
	for _, s := range servers {
		dirs[s.Machine] = strings.Join(s.DataDirs(), ",")
	}
	return j.same(what, dirs)
}

// number returns a positive integer setting, which must be the same on all servers.
func (j *evaluator) number(servers []Server, what, key, defaultValue string) int {
	text := j.agreed(what, servers, key, defaultValue)
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		j.add(what+" "+key, "must be a positive integer, got %q", text)
	}
	return n
}

// atoi parses a port. An invalid one becomes 0 and fails validation later.
func atoi(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// hostsIn returns the hostnames that appear in a server's settings.
func hostsIn(settings map[string]string) []string {
	var names []string
	for key, value := range settings {
		switch {
		case strings.HasPrefix(key, "server."):
			if p, ok := parsePeer(value); ok {
				names = append(names, p.host)
			}
		case key == "zookeeper.connect":
			list, _, _ := strings.Cut(value, "/")
			for address := range strings.SplitSeq(list, ",") {
				if host, _, err := net.SplitHostPort(strings.TrimSpace(address)); err == nil {
					names = append(names, host)
				}
			}
		case key == "listeners" || key == "advertised.listeners":
			for text := range strings.SplitSeq(value, ",") {
				if l, ok := parseListener(strings.TrimSpace(text)); ok {
					names = append(names, l.host)
				}
			}
		case key == kafka.VotersKey:
			for _, at := range kafka.Voters(value) {
				if host, _, err := net.SplitHostPort(at); err == nil {
					names = append(names, host)
				}
			}
		case key == "host.name" || key == "advertised.host.name":
			names = append(names, value)
		}
	}
	return names
}
