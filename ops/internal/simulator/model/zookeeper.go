package model

import (
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	weirzookeeper "weir/provision/zookeeper"
)

// This file has the ZooKeeper ensemble. Its members elect a leader, and all followers have the same znodes unless one is damaged.

// memberStartupDelay is the time that a member's JVM takes to start. The others elect a leader sooner.
const memberStartupDelay = 3 * time.Second / Speedup

// ensemble is the state of ZooKeeper's leader.
type ensemble struct {
	// leader is the process ID of the leader, or 0. epoch counts the elections.
	leader, epoch int
}

// member is a running ZooKeeper server.
type member struct {
	machine *machine
	*unit
	id       int
	settings map[string]string
}

// memberConfig is the configuration that a member reads when it starts. It is immutable.
type memberConfig struct {
	myid     int
	settings map[string]string
}

func newMemberConfig(m *machine, properties string) *memberConfig {
	settings := parseConfig(properties).settings
	id, _ := strconv.Atoi(strings.TrimSpace(m.read(settings["dataDir"] + "/myid")))
	return &memberConfig{id, settings}
}

// members returns the members whose JVM has started and is not frozen.
func (s *state) members() []member {
	return slices.DeleteFunc(s.listeningMembers(), func(m member) bool { return m.frozen })
}

func (s *state) listeningMembers() (all []member) {
	for _, m := range s.machines {
		if u := m.units[weirzookeeper.Unit]; !m.lost && u != nil && u.active && u.member != nil && s.now.Sub(u.started) >= memberStartupDelay {
			all = append(all, member{m, u, u.member.myid, u.member.settings})
		}
	}
	return all
}

// servers returns the server.N lines of a member's settings.
func servers(settings map[string]string) (lines []string) {
	for key, value := range settings {
		if strings.HasPrefix(key, "server.") {
			lines = append(lines, key+"="+value)
		}
	}
	slices.Sort(lines)
	return lines
}

// follows reports whether a member can follow a leader. It must know the leader's address, but the leader needs only the
// member's ID (QuorumCnxManager since ZooKeeper 3.5).
func (m member) follows(leader member) bool {
	return m.machine.routes(leader.machine) && strings.HasPrefix(m.settings["server."+strconv.Itoa(leader.id)], leader.machine.address+":") && leader.settings["server."+strconv.Itoa(m.id)] != ""
}

// quorumOf returns the members that can follow a leader, or nil if they are not a majority of its server list.
func quorumOf(leader member, members []member) []member {
	followers := slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !m.follows(leader) })
	if len(followers) <= len(servers(leader.settings))/2 {
		return nil
	}
	return followers
}

// serving returns the leader and its followers, or nil if the ensemble has no quorum.
func (s *state) serving() []member {
	if s.ensemble.leader == 0 {
		return nil
	}
	members := s.members()
	if i := slices.IndexFunc(members, func(m member) bool { return m.pid == s.ensemble.leader }); i >= 0 {
		return quorumOf(members[i], members)
	}
	return nil
}

// nextLeader returns the member that would win an election: the one with the latest epoch, and then the highest ID.
func (s *state) nextLeader() (winner member, found bool) {
	members := s.members()
	for _, m := range members {
		better := !found || m.machine.memberEpoch > winner.machine.memberEpoch || m.machine.memberEpoch == winner.machine.memberEpoch && m.id > winner.id
		if better && quorumOf(m, members) != nil {
			winner, found = m, true
		}
	}
	return winner, found
}

// stepEnsemble elects a leader if the ensemble has no leader, and returns the members that serve requests.
func (s *state) stepEnsemble() []member {
	serving := s.serving()
	if serving == nil && s.ensemble.leader != 0 {
		s.ensemble.leader = 0
		s.note("the ZooKeeper ensemble has no leader")
	} else if serving == nil {
		if winner, found := s.nextLeader(); found {
			if winner.machine.memberEpoch < s.ensemble.epoch {
				s.violate(Durability, "the member on %s leads ZooKeeper without the committed transactions", winner.machine.name)
			}
			s.ensemble = ensemble{winner.pid, s.ensemble.epoch + 1}
			s.note("the member on %s leads ZooKeeper", winner.machine.name)
			serving = s.serving()
		}
	}
	s.checkSynchronization(serving)
	for _, m := range serving {
		m.machine.memberEpoch = s.ensemble.epoch
	}
	return serving
}

func (m member) address() string { return m.machine.address + ":" + m.settings["clientPort"] }

// reachesEnsemble reports whether a node's zookeeper.connect lists a serving member that it can connect to.
func (n *node) reachesEnsemble(serving []member) bool {
	return slices.ContainsFunc(serving, func(m member) bool { return n.machine.routes(m.machine) && slices.Contains(n.zooKeeper, m.address()) })
}

// checkMembers returns an error unless exactly the given machines have serving members.
func (s *state) checkMembers(want map[int]string) error {
	got := map[int]string{}
	for _, m := range s.serving() {
		got[m.id] = m.machine.name
	}
	if running := len(s.members()); running != len(want) || !maps.Equal(got, want) {
		return fmt.Errorf("of %d ZooKeeper members, %v are serving, not %v", running, got, want)
	}
	return nil
}

// memberAt returns the member whose client port is at an address.
func (s *state) memberAt(address string) (m member, found bool) {
	for _, m := range s.listeningMembers() {
		if m.address() == address {
			return m, true
		}
	}
	return m, false
}

// serveMember responds to a four-letter command, or serves a session.
func (w *World) serveMember(conn net.Conn, m member) {
	defer conn.Close()
	var word [4]byte
	if _, err := io.ReadFull(conn, word[:]); err != nil {
		return
	}
	leave := w.enter()
	serves := !w.severed && slices.ContainsFunc(w.serving(), func(other member) bool { return other.pid == m.pid })
	mode, epoch, znodes := weirzookeeper.Follower, w.ensemble.epoch, w.znodes()
	if m.pid == w.ensemble.leader {
		mode = weirzookeeper.Leader
	}
	if extra := m.machine.memberDamage.extraZnode; extra != "" {
		znodes.Put(extra, "")
	}
	leave()
	switch command := string(word[:]); {
	case command != "srvr" && command != "conf":
		if serves {
			w.serveSession(conn, word[:], znodes)
		}
	case !serves:
		fmt.Fprintln(conn, "This ZooKeeper instance is not currently serving requests")
	case command == "srvr":
		fmt.Fprintf(conn, "Zookeeper version: 3.8.4\nZxid: %#x\nMode: %s\n", uint64(epoch)<<32, mode)
	default:
		fmt.Fprintf(conn, "serverId=%d\n%s\n", m.id, strings.Join(servers(m.settings), "\n"))
	}
}

func (s script) inspectMember() {
	for _, line := range servers(parseConfig(s.machine.read(s.argsAfter("if [ -f ")[0])).settings) {
		s.row(line)
	}
	if s.machine.memberEpoch > 0 {
		s.row(fmt.Sprint("epoch ", s.machine.memberEpoch))
	}
}
