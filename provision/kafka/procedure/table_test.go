package procedure

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
)

func TestTable_HasOneEntryForEveryPair(t *testing.T) {
	for _, unfinished := range Procedures() {
		var listed []Kind
		for _, e := range Row(unfinished) {
			listed = append(listed, e.Requests...)
			if e.Verdict == "" || (e.Reason == "") != (e.Next == "") {
				t.Errorf("%s: %+v needs a verdict, and a next step with its reason", unfinished, e)
			}
		}
		if got, want := slices.Sorted(slices.Values(listed)), slices.Sorted(slices.Values(Requests())); !slices.Equal(got, want) {
			t.Errorf("%s has entries for\n%v, want one for each of\n%v", unfinished, got, want)
		}
	}
}

// A new kind must become a row or a column, which makes the test above require its entries.
func TestTable_CoversEveryKind(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "procedure.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var declared []Kind
	for n := range ast.Preorder(file) {
		if spec, ok := n.(*ast.ValueSpec); ok {
			value, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
			declared = append(declared, Kind(value))
		}
	}
	listed := slices.Compact(slices.Sorted(slices.Values(append(Procedures(), Requests()...))))
	if slices.Sort(declared); !slices.Equal(declared, listed) {
		t.Errorf("the kinds are\n%v, but the table has\n%v", declared, listed)
	}
	for _, k := range listed {
		if (k.Title() != "") != slices.Contains(Procedures(), k) || (k.Request() != "") != slices.Contains(Requests(), k) {
			t.Errorf("%s has the title %q and the request %q; want one for each list that has it", k, k.Title(), k.Request())
		}
	}
}

func TestTable_IsSymmetricWithinAnUpdate(t *testing.T) {
	for _, a := range updates() {
		for _, b := range updates() {
			if Decide(a, b) != Decide(b, a) {
				t.Errorf("%s during %s: %+v, but the reverse is %+v", b, a, Decide(a, b), Decide(b, a))
			}
		}
	}
}

func TestTable_AllowsRepairs(t *testing.T) {
	for _, unfinished := range Procedures() {
		repairs := []Kind{Update, Reassignment, Recovery, unfinished}
		switch unfinished {
		case Recovery: // it is the repair
			repairs = []Kind{Recovery}
		case Migration, DualWrite: // ZooKeeper still has the metadata
			repairs = []Kind{Update, Reassignment, Migration}
		}
		for _, request := range repairs {
			if rule := Decide(unfinished, request); slices.Contains(Requests(), request) && rule.Verdict != Proceeds && rule.When != foreignMoves {
				t.Errorf("%s during %s: got %+v, want it to proceed", request, unfinished, rule)
			}
		}
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestObservation_Check(t *testing.T) {
	const finish = "the move to dedicated controllers has not finished\nhint: to finish it, run `ops up`"
	halfway := interrupted(quorum(0, 1, 2, 3005), edited(dedicated))
	recovering := Facts{Applied: combined(), Recovery: "ops quorum recover --lost m2"}
	moving := Facts{Applied: combined(), Reassignments: []adminapi.Reassignment{{Topic: "orders", Partition: 3}}}
	if got := Observe(moving).Unfinished; len(got) != 1 || got[0].Kind != Reassignment || !strings.Contains(got[0].Remaining[0], "orders-3") {
		t.Errorf("got %v, want the reassignment of orders-3", got)
	}
	for _, c := range []struct {
		name    string
		facts   Facts
		request Kind
		want    string
	}{
		{"healthy", Facts{Applied: combined(), Quorum: quorum(0, 1, 2)}, RollingRestart, ""},
		{"roll during a role change", halfway, RollingRestart, finish},
		{"controller restart during a role change", halfway, ControllerRestart, finish},
		{"reassignment during a role change", halfway, Reassignment, ""},
		{"roll before the voters change", interrupted(quorum(0, 1, 2), edited(dedicated)), RollingRestart, ""},
		{"roll without a quorum", interrupted(nil, edited(dedicated)), RollingRestart, ""},
		{"roll after a failed update", interrupted(quorum(0, 1, 2), LayoutOf(combined())), RollingRestart, ""},
		{"roll waits for a reassignment in its gates", moving, RollingRestart, ""},
		{"a reassignment can be resumed", moving, Reassignment, ""},
		{"roll during a recovery", recovering, RollingRestart, "run `ops quorum recover --lost m2`"},
		{"reassignment during a recovery", recovering, Reassignment, "the quorum recovery has not finished"},
	} {
		t.Run(c.name, func(t *testing.T) { wantError(t, Observe(c.facts).Check(c.request), c.want) })
	}
}

func TestCheckDrain(t *testing.T) {
	healthy, dualWrite := Facts{Applied: combined()}, Facts{Applied: combined()}
	dualWrite.Applied.ZooKeeper = &inventory.ZooKeeper{}
	for _, c := range []struct {
		name  string
		facts Facts
		// edit is applied in addition to the removal of m3.
		edit func(*Layout)
		want string
	}{
		{"removal only", healthy, func(*Layout) {}, ""},
		{"with an upgrade", healthy, func(l *Layout) { l.Version = "4.4.0" }, ""},
		{"with other voters", healthy, func(l *Layout) { delete(l.Voters, "m2") }, ""},
		{"with both", healthy, func(l *Layout) { l.Version = "4.4.0"; delete(l.Voters, "m2") }, "and change kafka.version in the same run"},
		{"with a new broker", healthy, func(l *Layout) { l.Brokers["m4"] = 3 }, "while other brokers are being added"},
		{"with a role change", healthy, dedicated, "and remove brokers in the same run"},
		{"with TLS", healthy, func(l *Layout) { l.TLS = true }, "revert the newer"},
		{"while reverting a role change", interrupted(nil, edited(dedicated)), func(*Layout) {}, "and remove brokers in the same run"},
		{"while reverting an expansion", interrupted(nil, edited(func(l *Layout) { l.Brokers["m4"] = 3 })), func(*Layout) {}, ""},
		{"in dual-write mode", dualWrite, func(l *Layout) { l.ZooKeeper = true }, ""},
		{"with an upgrade in dual-write mode", dualWrite, func(l *Layout) { l.ZooKeeper, l.Version = true, "4.4.0" }, "set kafka.version back to 4.3.2"},
		{"with the finalization", dualWrite, func(*Layout) {}, "while migrating"},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := edited(func(l *Layout) { delete(l.Brokers, "m3"); delete(l.Voters, "m3"); c.edit(l) })
			wantError(t, CheckDrain(target, LayoutOf(c.facts.Applied), cmp.Or(c.facts.Update, &Attempt{}).Layouts...), c.want)
		})
	}
}

func TestLayout_Leaving(t *testing.T) {
	type brokers = map[string]int32
	for name, c := range map[string]struct{ now, want brokers }{
		"machine replaced": {brokers{"a": 0, "d": 1, "c": 2}, nil},
		"broker added":     {brokers{"a": 0, "b": 1, "c": 2, "d": 3}, nil},
		"broker removed":   {brokers{"a": 0, "c": 2}, brokers{"b": 1}},
		"IDs shifted":      {brokers{"a": 0, "c": 1}, nil},
	} {
		if got := (Layout{Brokers: c.now}).Leaving(Layout{Brokers: brokers{"a": 0, "b": 1, "c": 2}}); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
