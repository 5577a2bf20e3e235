package model

import (
	"archive/tar"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/layout"
	weirzookeeper "weir/provision/zookeeper"
)

// This file has the damage to ZooKeeper's data.

// memberDamage lasts until the member's data is set aside.
type memberDamage struct {
	// unreadable is true if the member cannot load its files. It keeps serving from memory until it stops, or loses its leader.
	unreadable bool
	// extraZnode is a znode that the member should not have.
	extraZnode string
}

// DamageMember corrupts the snapshot of a machine's member.
func (w *World) DamageMember(name string) {
	w.alter(name, "has a corrupt ZooKeeper snapshot", func(m *machine) { m.memberDamage.unreadable = true })
}

// DivergeMember gives a machine's member a znode that no other has.
func (w *World) DivergeMember(name string) {
	w.alter(name, "has diverged from the ensemble", func(m *machine) { m.memberDamage.extraZnode = "/" + name })
}

// DeleteTopicZnode deletes a topic from ZooKeeper, but not from the brokers.
func (w *World) DeleteTopicZnode(topic string) {
	w.alter(Name(1), "has deleted the znode of "+topic, func(*machine) { w.registry.lostTopic = topic })
}

// checkSynchronization records what the serving members lose by following their leader.
func (s *state) checkSynchronization(serving []member) {
	diverged := slices.ContainsFunc(serving, func(m member) bool { return m.pid == s.ensemble.leader && m.machine.memberDamage.extraZnode != "" })
	for _, m := range serving {
		if m.machine.memberEpoch == 0 && diverged {
			s.violate(Durability, "the member on %s has copied a diverged leader", m.machine.name)
		} else if m.machine.memberEpoch < s.ensemble.epoch && m.machine.memberDamage.unreadable {
			s.violate(Durability, "an election has made the member on %s read its damaged files", m.machine.name)
		}
	}
}

// readMemberFiles prints one snapshot with all transactions. Its content is only the seal.
func (s script) readMemberFiles() {
	const seal = "\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01/"
	dir := s.assignments("unit")["data"] + "/version-2"
	s.row("directories", dir, dir)
	s.printNextJava()
	if s.machine.memberEpoch == 0 {
		return
	}
	name, content := fmt.Sprintf("snapshot.%x", uint64(s.machine.memberEpoch)<<32), seal
	if s.machine.memberDamage.unreadable {
		content = "x" + seal
	}
	var out strings.Builder
	zipped, _ := gzip.NewWriterLevel(&out, gzip.NoCompression) // none of these writes can fail
	archive := tar.NewWriter(zipped)
	_ = archive.WriteHeader(&tar.Header{Name: dir + "/" + name, Size: int64(len(content))})
	_, _ = archive.Write([]byte(content))
	_, _ = archive.Close(), zipped.Close()
	s.row("archive", base64.StdEncoding.EncodeToString([]byte(out.String())))
}

func (s script) setMemberDataAside() error {
	if s.machine.unit(weirzookeeper.Unit).active {
		return errors.New("the member is not stopped")
	}
	if s.serving() == nil {
		s.violate(Durability, "ZooKeeper's data on %s was set aside without a quorum", s.machine.name)
	}
	s.machine.memberEpoch, s.machine.memberDamage = 0, memberDamage{}
	return nil
}

func (s script) listReplicaDirs() {
	c := parseConfig(s.machine.read(layout.Default(kafka.Component).ConfigDir + "/server.properties"))
	if !c.inZooKeeperMode() {
		return
	}
	s.row("broker", c.id, strings.Join(c.zooKeeper, ","))
	if d := s.machine.dirs[c.dir]; d != nil {
		for _, name := range slices.Sorted(maps.Keys(d.logs)) {
			s.row("replica", c.dir+"/"+name, "")
		}
	}
}
