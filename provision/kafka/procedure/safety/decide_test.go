package safety

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
)

type files = map[int32]storage.Damage

var (
	deleted = storage.Damage{{Kind: storage.BadLog, Dir: "/d", Path: "t-0/0.log", Problem: "is missing"}}
	foreign = storage.Damage{{Kind: storage.ForeignDirectory, Dir: "/d", Path: "my backup"}}
	noUnit  = storage.Damage{{Kind: storage.BadInstallation, Dir: "/etc", Path: "unit"}}
)

// threeBrokers returns a cluster with the partition t-0, which broker 1 leads. A broker without an entry could not be scanned.
func threeBrokers(found files, isr ...int32) Facts {
	f := Facts{Version: kafka.VersionOrDefault("3.9.2"), View: cluster.View{Brokers: map[int32]string{1: "a", 2: "b", 3: "c"}}}
	f.View.Partitions = []cluster.Partition{{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: isr, MinISR: 2}}
	for id := int32(1); id <= 3; id++ {
		n := Node{ID: id, Machine: f.View.Brokers[id], Scan: storage.Scan{Running: true, Damage: found[id]}}
		if _, scanned := found[id]; !scanned {
			n.Unknown = errors.New("connection refused")
		}
		f.Nodes = append(f.Nodes, n)
	}
	return f
}

func TestDecide_Verdicts(t *testing.T) {
	first := []int32{1}
	for name, c := range map[string]struct {
		found  files
		intent Intent
		change func(*Facts)
		want   Verdict
	}{
		"the zero path checks everything": {files{1: noUnit, 2: nil, 3: nil}, Intent{Nodes: first}, nil, Refuse},
		"an update installs the files":    {files{1: noUnit, 2: nil, 3: nil}, Intent{Path: Update, Nodes: first}, nil, Proceed},
		"an outage":                       {files{1: nil, 2: deleted, 3: nil}, Intent{Path: Outage, Nodes: first, Ahead: true}, nil, Refuse},
		"returning leaders":               {files{1: deleted}, Intent{Action: ChangeLeaders, Path: ReturnLeaders}, nil, Proceed},
		"an election":                     {files{1: deleted}, Intent{Action: ChangeLeaders, Path: Election}, nil, Refuse},
		"unknown":                         {files{1: nil, 2: nil}, Intent{Nodes: first}, nil, Wait},
		"bad precedes unknown":            {files{1: nil, 3: deleted}, Intent{Nodes: first}, nil, Refuse},
		"consent for another machine":     {files{1: nil, 2: nil}, Intent{Nodes: first, Unscanned: []string{"b"}}, nil, Wait},
		"consent covers no damage":        {files{1: nil, 2: deleted, 3: nil}, Intent{Nodes: first, Unscanned: []string{"b"}}, nil, Refuse},
		"registered but dead":             {files{1: nil, 2: nil}, Intent{Nodes: first}, func(f *Facts) { f.Nodes[2].Unresponsive = true }, Proceed},
		"a stopped broker moves nothing":  {files{1: nil, 2: deleted}, Intent{Nodes: first}, func(f *Facts) { delete(f.View.Brokers, 1) }, Proceed},
		"an adopted server":               {files{1: foreign, 2: nil, 3: nil}, Intent{Path: Update, Nodes: first}, func(f *Facts) { f.Nodes[0].Scan.Running = false }, Proceed},
	} {
		f := threeBrokers(c.found, 1, 2, 3)
		if c.intent.Partitions = f.View.Partitions; c.change != nil {
			c.change(&f)
		}
		if d := Decide(f, c.intent); d.Verdict() != c.want || errors.Is(d.Err(), ErrUnsafe) != (c.want != Proceed) {
			t.Errorf("%s: got the verdict %d (%v), want %d", name, d.Verdict(), d.Err(), c.want)
		}
	}
}

func TestPlanRebuild_NeedsAnIntactLeader(t *testing.T) {
	all := []int32{1, 2, 3}
	for name, c := range map[string]struct {
		broker       int32
		found        files
		isr, sources []int32
		handovers    int
	}{
		"a follower":                 {2, files{1: nil, 2: deleted, 3: nil}, all, []int32{1, 3}, 0},
		"the leader":                 {1, files{1: deleted, 2: nil, 3: deleted}, all, []int32{2}, 0},
		"the successor is damaged":   {1, files{1: deleted, 2: deleted, 3: nil}, all, []int32{3}, 1},
		"the leader is damaged":      {2, files{1: deleted, 2: deleted, 3: nil}, all, []int32{3}, 1},
		"the leader was not scanned": {2, files{2: deleted, 3: nil}, all, nil, 0},
		"all are damaged":            {1, files{1: deleted, 2: deleted, 3: deleted}, all, nil, 0},
		"at the minimum ISR":         {2, files{1: nil, 2: deleted, 3: nil}, []int32{1, 2}, nil, 0},
		"the only copy":              {1, files{1: deleted, 2: nil, 3: nil}, []int32{1}, nil, 0},
	} {
		plan := threeBrokers(c.found, c.isr...).PlanRebuild(c.broker)
		got, err := plan.Decision.Sources()["t-0"], plan.Decision.Err()
		if errors.Is(err, errNoSource) != (c.sources == nil) || err == nil && !slices.Equal(got, c.sources) || len(plan.Handovers) != c.handovers {
			t.Errorf("%s: got the sources %v, %d handovers and %v; want %v and %d", name, got, len(plan.Handovers), err, c.sources, c.handovers)
		}
	}
}

// The remedy is for the first damaged file of broker 1.
func TestRemedies_AdviseNoCommandThatRefuses(t *testing.T) {
	renamed := storage.Damage{{Kind: storage.BadLog, Dir: "/d", Path: "t-0", RenamedTo: "t-0.bak"}}
	index := storage.Damage{{Kind: storage.BadLog, Dir: "/d", Path: "t-0/5.timeindex"}}
	mode := storage.Damage{{Kind: storage.BadMode, Dir: "/d", Path: "t-0"}}
	readOnly := storage.Damage{{Kind: storage.ReadOnly, Dir: "/d", Path: "t-0"}}
	for want, found := range map[string]files{
		"chmod -R u+rwX /d/": {1: mode, 2: nil, 3: nil},
		"lsattr -d /d/t-0":   {1: readOnly, 2: nil, 3: nil},
		hint.DirectRepair + " before the broker restarts (": {1: deleted, 2: deleted, 3: nil},
		"keep the broker on a running":                      {1: deleted, 2: deleted, 3: deleted},
		"shows for a, then":                                 {1: slices.Concat(deleted, foreign), 2: nil, 3: nil},
		"shows for b, then":                                 {1: deleted, 2: renamed, 3: nil},
		"shows for c, then":                                 {1: deleted, 2: nil},
		"systemctl stop weir-kafka.service && mkdir":        {1: slices.Concat(deleted, noUnit), 2: nil, 3: nil},
		"mv -T /d/t-0.bak /d/t-0":                           {1: renamed, 2: nil, 3: nil},
		`mv '\''/d/my backup'\''`:                           {1: foreign, 2: nil, 3: nil},
		"rm -f /d/t-0/5.index":                              {1: index, 2: index, 3: index},
	} {
		f := threeBrokers(found, 1, 2, 3)
		if got := f.Remedies(f.Nodes[0])(found[1][0]); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDecide_Java(t *testing.T) {
	old := storage.Damage{{Kind: storage.BadJava, Path: "java"}}
	none := storage.Damage{{Kind: storage.NoJava, Path: "java"}}
	for name, c := range map[string]struct {
		found  storage.Damage
		intent Intent
		down   bool
		want   Verdict
	}{
		"a rolling restart":             {old, Intent{}, false, Refuse},
		"an update":                     {old, Intent{Path: Update, Ahead: true}, false, Refuse},
		"a plan that may install Java":  {none, Intent{Path: Update, Ahead: true}, false, Proceed},
		"the update has not":            {none, Intent{Path: Update}, false, Refuse},
		"a removal":                     {old, Intent{Action: Remove, Path: Update}, false, Proceed},
		"an update of a stopped broker": {old, Intent{Path: Update}, true, Proceed},
	} {
		f := threeBrokers(files{1: c.found, 2: nil, 3: nil}, 1, 2, 3)
		if c.down {
			delete(f.View.Brokers, 1)
		}
		c.intent.Nodes = []int32{1}
		if d := Decide(f, c.intent); d.Verdict() != c.want {
			t.Errorf("%s: got the verdict %d (%v), want %d", name, d.Verdict(), d.Err(), c.want)
		}
	}
}
