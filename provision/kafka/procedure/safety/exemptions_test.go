package safety

import (
	"slices"
	"testing"

	"weir/provision/kafka/data/storage"
	"weir/provision/machine"
)

// An edit changes the situation of [edited].
type edit func(*situation)

// edited returns a rolling restart of broker 1, which has a damaged replica of t-0, after the edits.
func edited(edits ...edit) situation {
	f := threeBrokers(files{1: nil, 2: nil, 3: nil}, 1, 2, 3)
	s := situation{f: f, i: Intent{Nodes: []int32{1}}}
	s.Objection = Objection{Check: Replicas, Node: f.Nodes[0], File: deleted[0], Partition: f.View.Partitions[0]}
	for _, e := range edits {
		e(&s)
	}
	return s
}

func check(c Check) edit             { return func(s *situation) { s.Check = c } }
func via(p Path) edit                { return func(s *situation) { s.i.Path = p } }
func action(a Action) edit           { return func(s *situation) { s.i.Action = a } }
func ahead(is bool) edit             { return func(s *situation) { s.i.Ahead = is } }
func onBroker(id int32) edit         { return func(s *situation) { s.Node, _ = s.f.node(id) } }
func down(id int32) edit             { return func(s *situation) { delete(s.f.View.Brokers, id) } }
func alsoStops(id int32) edit        { return func(s *situation) { s.i.Nodes = append(s.i.Nodes, id) } }
func running(is bool) edit           { return func(s *situation) { s.Node.Scan.Running = is } }
func unknown(is bool) edit           { return func(s *situation) { s.Unknown = is } }
func kind(k storage.DamageKind) edit { return func(s *situation) { s.File.Kind = k } }
func inFile(path string) edit        { return func(s *situation) { s.File.Path = path } }
func ofTopic(name string) edit       { return func(s *situation) { s.Partition.Topic = name } }
func unscanned(machine string) edit  { return func(s *situation) { s.i.Unscanned = []string{machine} } }
func renamed(s *situation)           { s.File.RenamedTo = "t-0.bak" }
func removesDirectory(s *situation)  { s.Node.Disk.RemovedDirs = []string{"/other"} }
func registered(id int32) edit       { return func(s *situation) { s.f.View.Brokers[id] = "back" } }

// reassigns replaces the restart with a new assignment of t-0.
func reassigns(replicas ...int32) edit {
	return func(s *situation) {
		s.i = Intent{Action: ChangeLeaders, Path: Election}
		s.Assigned = s.f.View.Partitions[0].Replicas
		s.Partition.Replicas = replicas
	}
}

func assigned(replicas ...int32) edit { return func(s *situation) { s.Assigned = replicas } }
func demotes(brokers ...int32) edit   { return func(s *situation) { s.i.Demoted = brokers } }

// boundary has a situation that an exemption covers. After each list of further edits, no exemption may cover it.
type boundary struct {
	covered  []edit
	excluded map[string][]edit
}

// boundaries is keyed by [Exemption.Case].
var boundaries = map[string]boundary{
	"Another node is down.": {[]edit{onBroker(2), down(2)}, map[string][]edit{
		"the node is registered": {registered(2)},
		"a third node's damage":  {onBroker(3)},
		"a rebuild's source":     {check(Sources)},
	}},
	"The node that stops is already down.": {[]edit{via(Update), down(1)}, map[string][]edit{
		"the node is registered":       {registered(1)},
		"its own files in ops roll":    {via(Roll)},
		"a running node stops with it": {onBroker(3), alsoStops(2)},
		"a rebuild's source":           {check(Sources)},
	}},
	"The node is removed.": {[]edit{via(Update), action(Remove)}, map[string][]edit{
		"another node's damage":             {onBroker(2)},
		"it only loses another directory":   {action(Restart), removesDirectory},
		"another node loses some directory": {onBroker(2), removesDirectory},
		"a failed scan of what remains":     {action(Restart), removesDirectory, check(Scanned), unknown(true)},
		"a gap of the next leader":          {check(Gaps)},
	}},
	"An update adopts a running server.": {[]edit{via(Update), running(false)}, map[string][]edit{
		"weir's unit runs": {running(true)},
		"ops roll":         {via(Roll)},
		"a failed scan":    {check(Scanned), unknown(true)},
		"an old Java":      {check(Java)},
	}},
	"The file belongs to a node that keeps running.": {[]edit{onBroker(2), check(StartupFiles)}, map[string][]edit{
		"the node stops too": {alsoStops(2)},
		"a replica":          {check(Replicas)},
		"a data file":        {check(DataFiles)},
	}},
	"A running node has lost its whole metadata log.": {
		[]edit{check(StartupFiles), kind(storage.NoMetadataLog)}, map[string][]edit{
			"one of its segments": {kind(storage.BadLog)},
			"its identity":        {kind(storage.BadIdentity)},
		},
	},
	"An update restarts the node.": {[]edit{via(Update), check(Installation)}, map[string][]edit{
		"ops roll":       {via(Roll)},
		"a rebuild":      {via(Rebuild)},
		"an old Java":    {check(Java)},
		"a startup file": {check(StartupFiles)},
	}},
	"A plan finds `lost+found`, or a log directory with another owner or mode.": {
		[]edit{via(Update), ahead(true), check(DataFiles), kind(storage.BadOwner), inFile(".")}, map[string][]edit{
			"the stop itself":       {ahead(false), inFile(machine.LostFound)},
			"ops roll":              {via(Roll)},
			"a replica's owner":     {inFile("t-0")},
			"a read-only directory": {kind(storage.ReadOnly)},
		},
	},
	"A plan finds no Java.": {[]edit{via(Update), ahead(true), check(Java), kind(storage.NoJava)}, map[string][]edit{
		"the stop itself": {ahead(false)},
		"ops roll":        {via(Roll)},
		"an old Java":     {kind(storage.BadJava)},
	}},
	"`ops roll` has begun.": {[]edit{check(KeyStores)}, map[string][]edit{
		"its first check":   {ahead(true)},
		"a rebuild":         {via(Rebuild)},
		"an installed file": {check(Installation)},
	}},
	"`ops repair` rebuilds replicas.": {[]edit{action(Discard), via(Rebuild)}, map[string][]edit{
		"a renamed replica":     {renamed},
		"an unwritable replica": {check(DataFiles), kind(storage.BadMode)},
		"ops disk free":         {via(FreeDisk)},
		"a rebuild's source":    {check(Sources)},
	}},
	"A replica moves away from the damaged broker.": {[]edit{reassigns(2, 3)}, map[string][]edit{
		"the broker remains a follower": {onBroker(3)},
		"the broker becomes the leader": {onBroker(2)},
		"only its leadership moves":     {reassigns(2, 3, 1)},
		"a restart":                     {action(Restart), alsoStops(1)},
	}},
	"The damaged broker itself is demoted, as for maintenance.": {
		[]edit{reassigns(2, 3, 1), demotes(1)}, map[string][]edit{
			"another broker is demoted":       {demotes(3)},
			"a maintenance ends":              {demotes()},
			"the broker remains a follower":   {onBroker(3)},
			"the broker becomes the leader":   {onBroker(2)},
			"the broker remains the leader":   {reassigns(1, 3, 2), demotes(1)},
			"it follows a new leader":         {onBroker(3), demotes(1, 3)},
			"a follower moves back by chance": {reassigns(1, 3, 2), onBroker(2)},
			"a restart":                       {action(Restart), alsoStops(1)},
		},
	},
	"The damaged broker returns leadership to the preferred leader.": {
		[]edit{reassigns(2, 3, 1), assigned(2, 3, 1)}, map[string][]edit{
			"the preferred leader changes":  {assigned(1, 2, 3)},
			"the broker remains a follower": {onBroker(3)},
			"the broker becomes the leader": {onBroker(2)},
			"a restart":                     {action(Restart), alsoStops(1)},
		},
	},
	"A leader changes, and the broker is not the new one.": {
		[]edit{reassigns(2, 3, 1), onBroker(3), check(Scanned), unknown(true)}, map[string][]edit{
			"the new leader": {onBroker(2)},
			"known damage":   {check(Replicas), unknown(false)},
			"a restart":      {action(Restart), alsoStops(1)},
		},
	},
	"`--allow-unscanned` names the machine.": {[]edit{check(Scanned), unknown(true), unscanned("a")}, map[string][]edit{
		"another machine": {onBroker(2)},
		"known damage":    {check(Replicas), unknown(false)},
	}},
	"Leadership returns after a restart.": {[]edit{reassigns(1, 2, 3), via(ReturnLeaders)}, map[string][]edit{
		"any other election":      {via(Election)},
		"a gap of the new leader": {check(Gaps)},
	}},
	"A run has not reached its first stop.": {[]edit{check(Gaps), ahead(true)}, map[string][]edit{
		"the stop itself":   {ahead(false)},
		"a damaged replica": {check(Replicas)},
	}},
	"The replica does not become the leader, compaction may explain its gap, or a broker does not respond.": {
		[]edit{check(Gaps), ofTopic("")}, map[string][]edit{
			"a gap of the next leader": {ofTopic("t")},
			"a damaged replica":        {check(Replicas)},
		},
	},
	"Only leaders change.": {[]edit{reassigns(1, 2, 3), check(ZooKeeper)}, map[string][]edit{
		"a restart":               {action(Restart)},
		"a removal":               {action(Remove)},
		"a gap of the new leader": {check(Gaps)},
	}},
	"The members cannot be compared.": {[]edit{check(ZooKeeper), unknown(true)}, map[string][]edit{
		"they differ":   {unknown(false)},
		"a failed scan": {check(Scanned)},
	}},
}

// exemptionOf returns the case of the exemption that applies to a situation, or "".
func exemptionOf(s situation) string {
	for _, e := range Exemptions() {
		if e.covers(s) {
			return e.Case
		}
	}
	return ""
}

func TestExemptions_EachHasBoundary(t *testing.T) {
	seen := map[string]bool{}
	for _, e := range Exemptions() {
		if seen[e.Case] || len(boundaries[e.Case].excluded) == 0 {
			t.Errorf("%q: got no test of its own for what it must not cover, want one in boundaries", e.Case)
		}
		seen[e.Case] = true
	}
}

func TestExemptions_CoverNothingBeyondTheirCase(t *testing.T) {
	for exemption, b := range boundaries {
		if got := exemptionOf(edited(b.covered...)); got != exemption {
			t.Errorf("got the exemption %q, want %q", got, exemption)
		}
		for name, edits := range b.excluded {
			if got := exemptionOf(edited(slices.Concat(b.covered, edits)...)); got != "" {
				t.Errorf("%q, but %s: got the exemption %q, want none", exemption, name, got)
			}
		}
	}
}
