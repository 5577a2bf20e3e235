package model

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka/client/registry/registrytest"
)

// This file has the brokers in ZooKeeper mode. They share the partitions and registrations of [cluster] with KRaft, so
// dual writes never lag.

const (
	zooKeeperSessionTimeout = 18 * time.Second / Speedup
	zooKeeperClusterID      = "c2ltdWxhdGVkLWNsdXN0ZQ"
	// noKRaftEpoch is the kraftControllerEpoch of a controller in ZooKeeper mode.
	noKRaftEpoch = -1
)

// registry holds the znodes of a cluster that was created in ZooKeeper mode.
type registry struct {
	// sessions holds /brokers/ids. It is nil for a cluster that was created in KRaft mode.
	sessions map[int32]brokerSession
	// controller is the node ID in /controller, or 0 if that is missing. Only a broker's znode is ephemeral.
	controller, kraftEpoch int32
	// controllerEpoch is /controller_epoch.
	controllerEpoch int32
	checkpoint      checkpoint
	// lostTopic is a topic whose znodes have been deleted.
	lostTopic string
}

// brokerSession is a broker's session with ZooKeeper.
type brokerSession struct {
	incarnation int
	at          listener
	seen        time.Time
}

// inZooKeeperMode reports whether a node is a broker without process.roles.
func (c *config) inZooKeeperMode() bool { return len(c.zooKeeper) > 0 && !c.controller }

// joinEnsemble is the part of a node's startup that uses ZooKeeper. It returns the reason for which the node exits, or "".
func (s *state) joinEnsemble(n *node) string {
	_, taken := s.registry.sessions[n.id]
	switch d := n.disk(); {
	case len(n.zooKeeper) == 0:
		return ""
	case !n.reachesEnsemble(s.serving()):
		return "Timed out waiting for connection while in state: CONNECTING"
	case n.controller:
		return ""
	case d != nil && !d.fromZooKeeper && !n.migrates:
		return "Found unexpected version in meta.properties. ZK-based brokers that are not migrating only support version 0"
	case taken:
		return "Error while creating ephemeral at /brokers/ids, node already exists"
	case d == nil:
		s.serial++
		d = &logDir{cluster: zooKeeperClusterID, node: n.id, fromZooKeeper: true, logs: map[string]int64{}}
		binary.BigEndian.PutUint64(d.directory[8:], uint64(s.serial))
		n.machine.dirs[n.dir] = d
	}
	if s.registry.sessions == nil {
		s.cluster.id, s.registry.sessions = zooKeeperClusterID, map[int32]brokerSession{}
	}
	if n.migrates { // it deletes its copy of the metadata log (KAFKA-16463)
		n.disk().metadataEnd = 0
	}
	s.registry.sessions[n.id], n.serving = brokerSession{n.incarnation, n.listeners[0], s.now}, true
	return ""
}

func (s *state) hasSession(n *node) bool {
	return s.registry.sessions[n.id].incarnation == n.incarnation
}

// closeSession deletes a broker's ephemeral znodes.
func (s *state) closeSession(id int32) {
	delete(s.registry.sessions, id)
	if s.changed = s.now; s.registry.controller == id {
		s.registry.controller = 0
	}
}

// stepZooKeeper runs the ensemble, the brokers' sessions, the migration and the controller in ZooKeeper mode.
func (s *state) stepZooKeeper(nodes []*node) {
	serving, r := s.stepEnsemble(), &s.registry
	if r.sessions == nil {
		return
	}
	s.stepMigration(nodes, serving)
	for _, n := range nodes {
		if _, taken := r.sessions[n.id]; n.inZooKeeperMode() && n.reachesEnsemble(serving) && (!taken || s.hasSession(n)) {
			r.sessions[n.id] = brokerSession{n.incarnation, n.listeners[0], s.now}
			if r.controller == 0 {
				r.controller, r.kraftEpoch, r.controllerEpoch = n.id, noKRaftEpoch, r.controllerEpoch+1
				s.note("%s is the controller in ZooKeeper mode", n)
				s.keepRegistration(n, nodes)
			}
		}
	}
	for id, session := range r.sessions {
		if serving == nil { // a new leader gives every session its full timeout
			session.seen = s.now
			r.sessions[id] = session
		} else if s.now.Sub(session.seen) > zooKeeperSessionTimeout {
			s.closeSession(id)
		}
	}
	if !s.kraftControls() && s.controlled() {
		s.trackSessions(nodes)
	}
}

// keepRegistration leaves a new controller in its ISRs, although it has restarted, because no controller has noticed that.
func (s *state) keepRegistration(n *node, nodes []*node) {
	r := s.cluster.brokers[n.id]
	if r == nil || r.fenced || r.incarnation == n.incarnation {
		return
	}
	r.incarnation, r.version, r.endpoints = n.incarnation, n.version, n.endpoints(false)
	for _, p := range s.cluster.partitions {
		if p.leader == n.id {
			s.makeLeader(p, n.id, nodes)
		}
	}
}

// trackSessions is the controller's reaction to changes of /brokers/ids. A broker without a session counts as fenced.
func (s *state) trackSessions(nodes []*node) {
	for _, id := range slices.Sorted(maps.Keys(s.cluster.brokers)) {
		if r := s.cluster.brokers[id]; !r.fenced && r.incarnation != s.registry.sessions[id].incarnation {
			s.fence(id, "its ZooKeeper session has expired")
		}
	}
	for _, n := range nodes {
		if s.hasSession(n) {
			s.heartbeat(n)
		}
	}
}

// controlled reports whether the brokers have an active controller, in either mode.
func (s *state) controlled() bool {
	if s.kraftControls() {
		return s.leader() != nil
	}
	return s.registry.kraftEpoch == noKRaftEpoch && s.serving() != nil &&
		slices.ContainsFunc(s.nodes(), func(n *node) bool { return n.id == s.registry.controller && s.hasSession(n) })
}

// reachesController reports whether a node's requests reach the active controller, in either mode.
func (s *state) reachesController(n *node) bool {
	if s.kraftControls() {
		return s.inContact(n) && !(n.inZooKeeperMode() && s.cluster.migration == finalized)
	}
	return s.hasSession(n) && s.controlled()
}

// advertisedKey is the only dynamic setting that the znodes show.
const advertisedKey = "advertised.listeners"

// advertised returns a broker's listener with the port that a dynamic setting gives it.
func (s *state) advertised(id int32, at listener) listener {
	if value, set := s.cluster.configs[configKey{fmt.Sprint(id), advertisedKey}]; set {
		at.port, _ = strconv.Atoi(value[strings.LastIndexByte(value, ':')+1:])
	}
	return at
}

// znodes returns the znodes that weir reads.
func (s *state) znodes() *registrytest.Ensemble {
	r, all := s.registry, &registrytest.Ensemble{}
	if all.Put("/", ""); r.sessions == nil {
		return all
	}
	put := func(path, format string, args ...any) { all.Put(path, fmt.Sprintf(format, args...)) }
	put("/cluster/id", `{"id":%q}`, s.cluster.id)
	put("/controller_epoch", "%d", r.controllerEpoch)
	if r.controller != 0 {
		put("/controller", `{"brokerid":%d,"kraftControllerEpoch":%d}`, r.controller, r.kraftEpoch)
	}
	if r.checkpoint != noCheckpoint {
		put("/migration", `{"kraft_metadata_offset":%d}`, map[checkpoint]int64{notCopied: -1, copied: s.cluster.committed}[r.checkpoint])
	}
	put("/brokers/ids", "")
	for _, id := range slices.Sorted(maps.Keys(r.sessions)) { // the order determines the zxids
		session := r.sessions[id]
		put(fmt.Sprint("/brokers/ids/", id), `{"host":%q,"port":%d}`, session.at.host, session.at.port)
	}
	put("/config/brokers", "")
	for id := range s.cluster.brokers {
		if value, set := s.cluster.configs[configKey{fmt.Sprint(id), advertisedKey}]; set {
			put(fmt.Sprint("/config/brokers/", id), `{"version":1,"config":{%q:%q}}`, advertisedKey, value)
		}
	}
	put("/brokers/topics", "")
	assignments := map[string]map[int32][]int32{}
	for _, p := range s.cluster.partitions {
		if p.topic == r.lostTopic {
			continue
		}
		if assignments[p.topic] == nil {
			assignments[p.topic] = map[int32][]int32{}
		}
		assignments[p.topic][p.index] = p.replicas
		put(fmt.Sprintf("/brokers/topics/%s/partitions/%d/state", p.topic, p.index), `{"leader":%d,"isr":%s}`, p.leader, asJSON(p.isr))
	}
	for _, topic := range slices.Sorted(maps.Keys(assignments)) {
		put("/brokers/topics/"+topic, `{"partitions":%s}`, asJSON(assignments[topic]))
	}
	return all
}

func asJSON(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}

// serveSession serves the znodes as they were when the session began, because weir's sessions take no virtual time. read
// holds the bytes that have already been read from the connection.
func (w *World) serveSession(conn net.Conn, read []byte, znodes *registrytest.Ensemble) {
	znodes.Changed = func(path string) {
		defer w.enter()()
		if w.severed {
			conn.Close()
			return
		}
		w.mutate(Mutation{Text: "change the znode " + path}, func() { w.changeZnode(path, znodes.Get(path)) })
		if w.takeLostResponse() {
			conn.Close()
		}
	}
	znodes.Serve(io.MultiReader(bytes.NewReader(read), conn), conn)
}

// changeZnode sets a znode, or deletes it if data is empty.
func (s *state) changeZnode(path, data string) {
	switch r := &s.registry; {
	case path == "/controller_epoch":
		epoch, _ := strconv.Atoi(data)
		r.controllerEpoch = int32(epoch)
	case strings.HasPrefix(path, "/config/changes/"):
	case strings.HasPrefix(path, "/config/brokers/") && !strings.Contains(data, advertisedKey):
		delete(s.cluster.configs, configKey{strings.TrimPrefix(path, "/config/brokers/"), advertisedKey})
	case path == "/migration" && data == "":
		r.checkpoint = noCheckpoint
	case path == "/controller" && data == "":
		if r.controllerEpoch <= r.kraftEpoch {
			s.violate(Availability, "the next controller cannot elect leaders, because its epoch is not above KRaft's (KAFKA-20488)")
		}
		r.controller = 0
	default:
		s.violate(Unmodeled, "change of znode %s", path)
	}
}
