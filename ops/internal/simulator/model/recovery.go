package model

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the loss of a quorum, and the scripts of package recovery.

// saveImages gives each node that follows the leader a copy of the metadata, which it keeps if it falls behind.
func (s *state) saveImages(nodes []*node) {
	if s.cluster.leader == 0 {
		return
	}
	if s.image == nil || s.image.committed != s.cluster.committed {
		image := s.cluster.clone()
		s.image = &image
	}
	for _, n := range nodes {
		if n.following == s.cluster.epoch {
			n.disk().image = s.image
		}
	}
}

// metadataOf returns the content of the metadata log in a directory.
func (s *state) metadataOf(d *logDir) *cluster {
	if d.metadataEnd == s.cluster.committed || d.image == nil {
		return &s.cluster
	}
	return d.image
}

// Voters returns the machines that have the disk of a voter.
func (w *World) Voters() (machines []int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.machines {
		for _, d := range m.dirs {
			if w.cluster.voter(replicaKey{d.node, d.directory}) != nil {
				machines = append(machines, m.number)
			}
		}
	}
	return slices.Compact(machines)
}

// Empty replaces the data disks of a machine with empty ones. Its nodes crash, and stay installed.
func (w *World) Empty(machine string) {
	w.Crash(machine)
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.machineNamed(machine).dirs)
	w.note("the disks of %s are empty", machine)
}

// assignments returns the variables that a script sets on the line that starts with the first of them.
func (s script) assignments(first string) map[string]string {
	all := map[string]string{}
	for _, word := range words(s.text[strings.Index(s.text, "\n"+first+"=")+1:]) {
		name, value, _ := strings.Cut(word, "=")
		all[name] = value
	}
	return all
}

// segmentName is the only segment of every metadata log. Each record takes one byte of it.
const segmentName = "00000000000000000000.log"

// dumpMetadata prints the records of interest as kafka-dump-log.sh does.
func (s script) dumpMetadata() {
	type object = map[string]any
	record := func(kind string, value object) {
		text, _ := json.Marshal(value)
		fmt.Fprintf(s.out, "| offset: 0 CreateTime: 0 %s %s\n", kind, text)
	}
	d := s.machine.dirs[path.Dir(s.argsAfter("\ncd ")[0])]
	c := s.metadataOf(d)
	s.row("Dumping " + segmentName)
	if s.machine.defect == CorruptLog {
		s.row("corrupt: invalid checksum at offset 0")
	}
	var voters []object
	for _, v := range c.voters {
		voters = append(voters, object{"voterId": v.id, "voterDirectoryId": v.directory.String(), "endpoints": []object{{"host": v.endpoints[0].host}}})
	}
	if !c.isStatic() {
		record("KRaftVoters", object{"voters": voters})
	}
	for _, p := range c.partitions {
		record("payload:", object{"type": "TOPIC_RECORD", "data": object{"name": p.topic, "topicId": p.topic}})
		record("payload:", object{"type": "PARTITION_RECORD", "data": object{
			"topicId": p.topic, "partitionId": p.index, "replicas": p.replicas, "isr": p.isr, "eligibleLeaderReplicas": p.elr,
		}})
	}
	fmt.Fprintf(s.out, "baseOffset: 0 lastOffset: %d count: 1 partitionLeaderEpoch: %d isControl: false position: 0 CreateTime: 0 size: %d isvalid: true\n",
		d.metadataEnd-1, c.epoch, d.metadataEnd)
}

// backUpMetadata writes a file whose content is an index into the world's archives.
func (s script) backUpMetadata() error {
	s.machine.files[s.assignments("file")["file"]] = &file{kind: regularFile, owner: "root", group: "root", mode: "600", content: strconv.Itoa(len(s.archives))}
	s.archives = append(slices.Clip(s.archives), *s.machine.dirs[s.argsAfter("\ncd ")[0]])
	return nil
}

func (s script) downloadMetadata() { s.out.WriteString(s.machine.read(s.argsAfter("\ncat -- ")[0])) }

func (s script) uploadMetadata() error {
	index, err := io.ReadAll(s.stdin)
	s.machine.files[s.assignments("dir")["dir"]+"/"+stagedLog] = &file{kind: directory, owner: "root", group: "root", mode: "750", content: string(index)}
	return err
}

const stagedLog = "__cluster_metadata-1"

// replaceVoters makes the seed's new log the cluster's metadata. The user has accepted the loss of what no disk has.
func (s script) replaceVoters() error {
	v := s.assignments("dir")
	seed := s.machine.dirs[v["dir"]]
	source := seed
	if staged := v["dir"] + "/" + stagedLog; v["log"] == stagedLog {
		index, _ := strconv.Atoi(s.machine.read(staged))
		source = &s.archives[index]
		delete(s.machine.files, staged)
	}
	sole, epoch, err := decodeVoters(v["batch"])
	if err != nil {
		return err
	}
	s.checkRecoverySource(source)
	recovered := s.metadataOf(source).clone()
	for i, p := range recovered.partitions {
		p.acknowledged = min(s.cluster.partitions[i].acknowledged, s.longestLog(p))
	}
	recovered.voters, recovered.epoch, recovered.committed = []voter{sole}, epoch, source.metadataEnd+1
	recovered.leader, recovered.leaderless = 0, s.now
	if s.cluster, s.image = recovered, nil; seed == nil {
		seed = &logDir{cluster: recovered.id, node: sole.id, directory: sole.directory, levels: source.levels, logs: map[string]int64{}}
		s.machine.dirs[v["dir"]] = seed
	}
	checkpoint, err := io.ReadAll(s.stdin)
	seed.metadataEnd, seed.checkpoint, seed.restored = recovered.committed, string(checkpoint), v["log"] == stagedLog
	return err
}

// checkRecoverySource records a violation if a recovery from this log would discard metadata that still exists.
func (s *state) checkRecoverySource(source *logDir) {
	if s.cluster.leader != 0 {
		s.violate(Durability, "the voter set was replaced while the quorum had a leader")
	}
	for _, m := range s.machines {
		for _, d := range m.dirs {
			if d.metadataEnd > source.metadataEnd {
				s.violate(Durability, "the recovery discards metadata records that %s has", m.name)
			}
		}
	}
}

// longestLog returns the number of records of a partition that are on any disk.
func (s *state) longestLog(p *partition) (end int64) {
	for _, m := range s.machines {
		for _, d := range m.dirs {
			end = max(end, d.logs[p.name()])
		}
	}
	return end
}

// decodeVoters returns the first voter of a batch with a VotersRecord, and the batch's epoch.
func decodeVoters(encoded string) (v voter, epoch int32, err error) {
	var batch kmsg.RecordBatch
	var record kmsg.Record
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || batch.ReadFrom(raw) != nil || record.ReadFrom(batch.Records) != nil {
		return v, 0, fmt.Errorf("invalid control batch %q", encoded)
	}
	rest := record.Value
	next := func(n int) (field []byte) {
		field, rest = rest[:n], rest[n:]
		return field
	}
	compactString := func() string { return string(next(int(next(1)[0]) - 1)) }
	next(3) // the version and the number of voters
	v.id = int32(binary.BigEndian.Uint32(next(4)))
	copy(v.directory[:], next(len(v.directory)))
	next(1) // the number of endpoints
	v.endpoints = []listener{{compactString(), compactString(), int(binary.BigEndian.Uint16(next(2)))}}
	return v, batch.PartitionLeaderEpoch, nil
}

// checkpointDir returns the directory of the checkpoint that is the first argument after "--". It is empty if it is missing.
func (s script) checkpointDir() *logDir {
	if d := s.machine.dirs[path.Dir(s.argsAfter(" -- ")[0])]; d != nil {
		return d
	}
	return &logDir{}
}

// lostMachines returns the first line of a directory's checkpoint.
func (d *logDir) lostMachines() string {
	first, _, _ := strings.Cut(d.checkpoint, "\n")
	return first
}

func (s script) readCheckpoint() {
	_, rest, _ := strings.Cut(s.checkpointDir().checkpoint, "\n")
	s.out.WriteString(rest)
}

func (s script) removeCheckpoint() error {
	s.checkpointDir().checkpoint = ""
	return nil
}

func (s script) probeController() {
	args := s.argsAfter(`"' bash `)
	n, _ := s.listening(args[0] + ":" + args[1])
	s.row(map[bool]string{true: "down", false: "listening"}[n == nil])
}

// killUnit stops a unit without a controlled shutdown.
func (s script) stopOrKillUnit() error {
	args := s.argsAfter("systemctl stop ")
	name := args[len(args)-1]
	if args[0] == "--no-block" { // SIGKILL follows
		s.machine.unit(name).node = nil
	}
	s.stopUnit(s.machine, name)
	return nil
}

func (s script) startInactiveUnit() error {
	name := s.assignments("unit")["unit"]
	if _, sub := s.machine.unit(name).subState(); sub != "running" {
		if s.assignments("marker")["marker"] != "" {
			s.machine.unit(name).check.startedByWeir = s.now
		}
		s.startUnit(s.machine, name)
		s.row("started")
	}
	return nil
}

// electUnclean makes the first unfenced replica the leader, unless a clean election is possible.
func (s *state) electUnclean(p *partition) int16 {
	const eligibleLeadersNotAvailable = 83
	switch {
	case p == nil:
		return unknownTopicOrPartition
	case p.leader != noLeader:
		return electionNotNeeded
	}
	nodes := s.nodes()
	s.electLeader(p, nodes)
	if i := slices.IndexFunc(p.replicas, s.unfenced); p.leader == noLeader && i >= 0 {
		p.isr, p.elr = nil, nil
		s.makeLeader(p, p.replicas[i], nodes)
	}
	if p.leader == noLeader {
		return eligibleLeadersNotAvailable
	}
	s.commit("broker %d leads %s after an unclean election", p.leader, p.name())
	return 0
}

// listGroups reports no groups, because the model has no consumers.
func (call) listGroups(*kmsg.ListGroupsRequest) kmsg.Response { return kmsg.NewPtrListGroupsResponse() }
