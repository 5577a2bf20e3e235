package procedure

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
)

// combined returns a cluster of three nodes in combined mode.
func combined() inventory.Cluster {
	return inventory.Cluster{Kafka: &inventory.Kafka{Version: "4.3.2", Mode: "kraft", Brokers: map[string]int32{"m1": 0, "m2": 1, "m3": 2}}}
}

// edited returns the layout of the combined cluster after an edit.
func edited(edit func(*Layout)) Layout {
	l := LayoutOf(combined())
	edit(&l)
	return l
}

func dedicated(l *Layout) { l.Dedicated, l.Voters = true, map[string]int32{"m4": 3005} }

func onInstance(id string) func(*Layout) { return func(l *Layout) { l.setInstance("m2", id) } }

func quorum(voters ...int32) *adminapi.Quorum {
	var q adminapi.Quorum
	for _, id := range voters {
		q.Voters = append(q.Voters, adminapi.QuorumReplica{ID: id})
	}
	return &q
}

// interrupted returns the facts of the combined cluster during an update.
func interrupted(q *adminapi.Quorum, layouts ...Layout) Facts {
	return Facts{Applied: combined(), Update: &Attempt{Layouts: layouts}, Quorum: q}
}

func TestObserve(t *testing.T) {
	same, old := LayoutOf(combined()), quorum(0, 1, 2)
	dualWrite, open := combined(), combined()
	dualWrite.ZooKeeper, open.Kafka.TLS = &inventory.ZooKeeper{}, &inventory.TLS{PasswordsPort: 9096, Open: true}
	for _, c := range []struct {
		name  string
		facts Facts
		kinds []Kind
		// want is part of the description.
		want string
	}{
		{"healthy", Facts{Applied: combined(), Quorum: old}, nil, ""},
		{"no Kafka", Facts{}, nil, ""},
		{"unknown update", interrupted(old), []Kind{Update}, "the last update has not finished; remaining steps:\n  1. apply the remaining changes, which `ops preview` lists by machine\nhint: to finish it, run `ops up`"},
		{"changed setting", interrupted(old, same, same), []Kind{Update}, "1. apply the remaining changes"},
		{"role change before the controller joins", interrupted(old, edited(dedicated)), []Kind{RoleChange}, "1. add the controllers on m4 to the quorum"},
		{"role change after it joins", interrupted(quorum(0, 1, 2, 3005), edited(dedicated)), []Kind{RoleChange},
			"the move to dedicated controllers has not finished; remaining steps:\n  1. restart the brokers that do not know the new controllers\n  2. remove nodes 0, 1, 2 from"},
		{"role change after the old voters leave", interrupted(quorum(3005), edited(dedicated)), []Kind{RoleChange}, "1. stop the former controllers"},
		{"role change without a quorum", interrupted(nil, edited(dedicated)), []Kind{RoleChange}, "1. make the declared controllers the only voters"},
		{"reverted role change", interrupted(quorum(0, 1, 2, 3005), same, edited(dedicated)), []Kind{RoleChange}, "move to combined mode has not finished"},
		{"new instance", interrupted(old, edited(onInstance("new")), edited(onInstance("old"))), []Kind{Replacement}, "start the broker on m2 and wait"},
		{"same instance", interrupted(old, edited(onInstance("old")), edited(onInstance("old"))), []Kind{Update}, "1. apply the remaining changes"},
		{"fewer voters", interrupted(old, edited(func(l *Layout) { delete(l.Voters, "m3") })), []Kind{VoterChange}, "remove node 2 from the quorum"},
		{"new broker", interrupted(old, edited(func(l *Layout) { l.Brokers["m4"], l.Voters["m4"] = 3, 3 })), []Kind{Expansion}, "1. start the brokers on m4\n  2. add the controllers on m4"},
		{"removed broker", interrupted(old, edited(func(l *Layout) { delete(l.Brokers, "m3"); delete(l.Voters, "m3") })), []Kind{Removal}, "2. stop and unregister the brokers on m3"},
		{"replaced machine", interrupted(old, edited(func(l *Layout) { l.Brokers = map[string]int32{"m1": 0, "m2": 1, "m4": 2} })), []Kind{Replacement}, "start the broker on m4"},
		{"upgrade with TLS", interrupted(old, edited(func(l *Layout) { l.Version, l.TLS = "4.4.0", true })), []Kind{TLSSwitch, Upgrade}, "change from Kafka 4.3.2 to 4.4.0"},
		{"authentication", interrupted(old, edited(func(l *Layout) { l.Authentication = true })), []Kind{AuthenticationSwitch}, "switch to authenticated access"},
		{"anonymous clients", Facts{Applied: open}, []Kind{OpenAccess}, "once all clients authenticate, run `ops up`"},
		{"dual-write mode", Facts{Applied: dualWrite}, []Kind{DualWrite}, "finalize it or roll it back"},
		{"finalization", Facts{Applied: dualWrite, Update: &Attempt{Layouts: []Layout{same}}}, []Kind{Migration}, "finalization of the migration"},
		{"adoption", Facts{Applied: combined(), Update: &Attempt{Layouts: []Layout{same}, Adopts: true}}, []Kind{Adoption}, "the adoption has not finished"},
		{"deferred machine", Facts{Applied: combined(), Update: &Attempt{Deferred: []string{"m2"}}}, []Kind{Update}, "1. apply the deferred changes to m2"},
		{"killed Pulumi CLI", Facts{Update: &Attempt{}, Up: "pulumi up", Unlock: "pulumi cancel"}, []Kind{Update}, "run pulumi cancel first"},
		{"Pulumi program", Facts{Update: &Attempt{}, Up: "pulumi up"}, []Kind{Update}, "run pulumi up"},
		{"CA rotation", Facts{Applied: combined(), Rotation: &Rotation{Completed: 1, Next: "reissue"}}, []Kind{CARotation}, "1. reissue the certificates\n  2. drop the old CA\nhint: reissue"},
		{"recovery during a role change", Facts{Applied: combined(), Update: &Attempt{Layouts: []Layout{edited(dedicated)}}, Recovery: "ops quorum recover --lost m2"},
			[]Kind{Recovery, RoleChange}, "run `ops quorum recover --lost m2`"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var kinds []Kind
			var lines []string
			for _, u := range Observe(c.facts).Unfinished {
				kinds, lines = append(kinds, u.Kind), append(lines, u.Lines()...)
				if len(u.Remaining) == 0 || u.Next == "" {
					t.Errorf("%+v has no remaining step or no next command", u)
				}
			}
			if got := strings.Join(lines, "\n"); !slices.Equal(kinds, c.kinds) || !strings.Contains(got, c.want) {
				t.Errorf("got %v:\n%s\nwant %v with:\n%s", kinds, got, c.kinds, c.want)
			}
		})
	}
}

func TestObservation_Node(t *testing.T) {
	o := Observe(interrupted(nil, edited(dedicated)))
	if machine, by, found := o.Node(3005); !found || machine != "m4" || by.Kind != RoleChange {
		t.Errorf("node 3005: got %q, %+v, %t, want m4 and the role change", machine, by, found)
	}
	if machine, _, found := o.Node(9); found {
		t.Errorf("node 9: got %q, want no machine", machine)
	}
}

func TestObserve_UnfinishedDrain(t *testing.T) {
	moving := []adminapi.Reassignment{{Topic: "orders"}}
	for _, c := range []struct {
		name   string
		facts  Facts
		kind   Kind
		resume string
	}{
		{"between batches", Facts{Draining: []int32{1, 2}}, Drain, "`ops drain 1 2`"},
		{"during a batch", Facts{Draining: []int32{2}, Reassignments: moving}, Reassignment, "`ops drain 2`"},
		{"of a removed broker", Facts{Draining: []int32{7}, Reassignments: moving}, Reassignment, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.facts.Applied = combined()
			o := Observe(c.facts)
			if len(o.Unfinished) != 1 || o.Unfinished[0].Kind != c.kind || o.ResumeDrain != c.resume || !strings.Contains(o.Unfinished[0].Next, c.resume) {
				t.Errorf("got %+v, want one %s that %q resumes", o, c.kind, c.resume)
			}
			for _, request := range Requests() {
				if err := o.Check(request); c.kind == Drain && err != nil {
					t.Errorf("a drain without moves refuses the request %s: %v", request, err)
				}
			}
		})
	}
}
