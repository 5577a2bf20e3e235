package simulator

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"weir/ops/internal/simulator/model"
	"weir/provision/kafka/procedure/safety"
)

// safetyHazard is a column of the matrix. Each is on m2, while the paths change m1 or all machines.
type safetyHazard struct {
	check safety.Check
	// only names the cluster if just one can have the hazard. cause is part of each refusal.
	only, actions, cause string
}

var safetyHazards = []safetyHazard{
	{safety.Replicas, "", "deleted-directory:m2", "is_missing|intact"},
	{safety.Replicas, "", "renamed-replica:m2", "renamed|intact"},
	{safety.Sources, "", "deleted-directory:m2 deleted-directory:m3", "is_missing|intact"},
	{safety.DataFiles, "", "wrong-owner:m2", "owned_by"},
	{safety.StartupFiles, "", "foreign-directory:m2", "backup"},
	{safety.Installation, "", "missing-program:m2", "kafka-server-start"},
	{safety.Java, "", "old-java:m2", "requires_Java"},
	{safety.KeyStores, "encrypted", "bad-key-store:m2", "key_store"},
	{safety.Scanned, "", "hidden-damage:m2", "cannot_inspect|intact"},
	{safety.Gaps, "", "expire:m2", "missing_offsets"},
	{safety.ZooKeeper, "zookeeper", "delete-znode", "missing_from_ZooKeeper"},
}

// safetyPath is a row of the matrix.
type safetyPath struct {
	path safety.Path
	// setup precedes the hazard. change matches the mutations that a refusal must prevent.
	only, setup, command, change string
	// cells has a letter for each hazard: R refuses, P proceeds, and - is impossible.
	cells string
}

const (
	stopsM1       = "m1:_(restart|stop|stopping|reboot)(_weir-kafka.service|$)"
	changesLeader = "elect|reassign"
)

var safetyPaths = map[string]safetyPath{
	"roll":           {safety.Roll, "", "", "ops_roll_--yes", stopsM1, "RRRRRRRRRRR"},
	"roll of one":    {safety.Roll, "", "", "ops_roll_--yes_--only=m1", stopsM1, "RRRRPPPPRRR"},
	"reboot":         {safety.Roll, "", "", "ops_roll_--yes_--reboot", stopsM1, "RRRRRRRRRRR"},
	"ops up":         {safety.Update, "", "heap", "up", stopsM1, "RRRRRPRPRRR"},
	"pulumi up":      {safety.Update, "", "heap", "pulumi-up", stopsM1, "RRRRRPRPRRR"},
	"authentication": {safety.Update, "encrypted", "security", "up", stopsM1, "RRRRRPRPRR-"},
	"CA rotation":    {safety.Update, "encrypted", "", "rotate-ca", stopsM1, "RRRRRPRPRR-"},
	"role change":    {safety.Update, "encrypted", "dedicated", "up", stopsM1, "RRRRRPRPRR-"},
	"migration":      {safety.Update, "zookeeper", "migrate", "up", stopsM1, "RRRRRPR-RRR"},
	"replacement":    {safety.Update, "encrypted", "replace:m1", "up", stopsM1, "RRRRPPPPRR-"},
	"recreation":     {safety.Update, "", "identify up recreate:m1", "ops_preview", ".", "RRRRPPPPRRR"},
	"rebuild":        {safety.Rebuild, "", "deleted-directory:m1", "ops_repair_--yes_--no-verify", stopsM1, "PRRRPPPPRPR"},
	"disk free":      {safety.FreeDisk, "", "fill:m1 wait", "ops_disk_free_m1_--yes", stopsM1, "PPRPPPPPPPR"},
	"maintenance":    {safety.Election, "", "", "ops_maintenance_enable_m1_--yes", "elect", "RRRRPPPPRRP"},
	"election":       {safety.Election, "", "stop:m2 wait start:m2 wait", "ops_topic_elect_--yes", changesLeader, "RRRRPPPPRRP"},
	"reassignment":   {safety.Election, "", "", "ops_topic_reassign_orders_--to=2,3_--replication-factor=2_--yes", changesLeader, "RRRRPPPPRRP"},
	"demotion of m2": {safety.Election, "", "", "ops_maintenance_enable_m2_--yes", "elect", "PPRPPPPPPPP"},
	// The second space skips the invariant of up that the damaged cluster survives a restart.
	"unchanged update": {safety.Update, "", "", "ops__up_--yes_--no-verify", "", "PPPPPPPPPPP"},
}

// unsimulatedPaths have no row. The unit tests of package safety cover them.
var unsimulatedPaths = map[safety.Path]string{
	safety.Outage:        "the model's certificates do not expire",
	safety.ReturnLeaders: "it is a step of every row that restarts a broker",
}

func TestSafety_MatrixIsComplete(t *testing.T) {
	for _, r := range safety.Requirements() {
		if !slices.ContainsFunc(safetyHazards, func(h safetyHazard) bool { return h.check == r.Check }) {
			t.Errorf("got no hazard for the check %q, want one", r.Check)
		}
	}
	rows := map[safety.Path]bool{}
	for name, p := range safetyPaths {
		if rows[p.path] = true; len(p.cells) != len(safetyHazards) {
			t.Errorf("%s: got %d cells, want %d", name, len(p.cells), len(safetyHazards))
		}
	}
	for _, p := range safety.Paths() {
		if !rows[p] && unsimulatedPaths[p] == "" {
			t.Errorf("got no row for path %d, want one", p)
		}
	}
}

// Every scenario also has the invariants that no broker halts, and that no record is lost.
func TestSafety_EveryPathMeetsEveryHazard(t *testing.T) {
	for name, p := range safetyPaths {
		for i, h := range safetyHazards {
			clusters := slices.DeleteFunc([]string{"zookeeper", "encrypted"}, func(c string) bool { return cmp.Or(p.only, c) != c || cmp.Or(h.only, c) != c })
			want := map[byte]string{'R': "fails= prints=" + h.cause + " avoids=" + p.change, 'P': "passes"}[p.cells[i]]
			if (want == "") != (len(clusters) == 0) {
				t.Errorf("%s with %s: got the cell %c for the clusters %q", name, h.actions, p.cells[i], clusters)
			}
			for _, cluster := range clusters {
				t.Run(name+"/"+h.actions+"/"+cluster, func(t *testing.T) {
					t.Parallel()
					mustPlayMaintenance(t, nil, strings.Join([]string{cluster + ":1", p.setup, h.actions, p.command, want}, " "))
				})
			}
		}
	}
}

// A broker halts when it loses the leadership of a damaged replica. In these layouts, it is affected in no other way,
// so no other objection stops the command.
func TestSafety_EvenLeadershipDoesNotHaltDamagedLeader(t *testing.T) {
	for name, c := range map[string]struct {
		assignment     [][]int32
		setup, command string
	}{
		"end of maintenance": {[][]int32{{1, 3}, {3, 1}}, "enable-maintenance", "ops_maintenance_disable_m3_--yes"},
		"balance":            {[][]int32{{1, 3}, {1, 3}, {2}, {2}}, "", "ops_balance_--yes"},
	} {
		for _, mode := range []string{"zookeeper", "plain"} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				s := &session{file: clusters[mode], lastMachine: 4}
				s.file.heap = "256m"
				synctest.Test(t, func(*testing.T) { s.world = model.New(1) })
				mustPlayMaintenance(t, s, "up")
				s.world.CreateAssigned("orders", c.assignment...)
				mustPlayMaintenance(t, s, "wait "+c.setup)
				intact := mustPlayMaintenance(t, s.fork(), c.command+" passes")
				if got := intact.world.Leaders("orders"); got[1] != 1 || got[3] != 1 {
					t.Fatalf("got the leaders %v without damage, want one each on brokers 1 and 3", got)
				}

				mustPlayMaintenance(t, s, "deleted-directory:m1 "+c.command+" fails= prints=is_missing avoids="+changesLeader)
			})
		}
	}
}
