package departure

import (
	"strconv"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/remote"
)

// declare returns a declaration of machines that are written as NAME ADDRESS ID, and optionally INSTANCE.
func declare(machines ...string) Declaration {
	d := Declaration{Targets: map[string]fleet.Target{}, IDs: map[string]int{}}
	for _, m := range machines {
		f := append(strings.Fields(m), "")
		d.Targets[f[0]] = fleet.Target{Host: remote.Host{Address: f[1], InstanceID: f[3]}}
		d.IDs[f[0]], _ = strconv.Atoi(f[2])
	}
	return d
}

func describe(l List) string {
	var all []string
	for _, d := range l {
		switch {
		case d.InPlace:
			all = append(all, d.Machine+" in place")
		case d.Replaced:
			all = append(all, d.Machine+" replaced")
		default:
			all = append(all, d.Machine+" removed")
		}
	}
	return strings.Join(all, ", ")
}

func TestBetween(t *testing.T) {
	was := declare("a A 1 i", "b B 2 j", "c C 3 k")
	for _, c := range []struct {
		name       string
		now        Declaration
		unfinished []Declaration
		confirmed  []string
		want       string
		refused    bool
	}{
		{name: "no change", now: was},
		{name: "new name", now: declare("x A 1 i", "b B 2 j", "c C 3 k")},
		{name: "new address", now: declare("a X 1 i", "b B 2 j", "c C 3 k")},
		{name: "removal", now: declare("a A 1 i", "b B 2 j"), want: "c removed"},
		{name: "new machine", now: declare("x X 1 n", "b B 2 j", "c C 3 k"), want: "a replaced"},
		{name: "new instance with the same name", now: declare("a X 1 n", "b B 2 j", "c C 3 k"), want: "a in place"},
		{name: "new instance with the same address", now: declare("x A 1 n", "b B 2 j", "c C 3 k"), want: "a in place"},
		{name: "unknown instance", now: declare("a A 1", "b B 2 j", "c C 3 k"), want: "a in place"},
		{name: "replacement and removal", now: declare("a A 1 n", "b B 2 j"), want: "a in place, c removed"},
		{name: "two new machines", now: declare("x X 1 n", "y Y 2 o", "c C 3 k"), want: "a replaced, b replaced"},
		{name: "two new instances", now: declare("a A 1 n", "b B 2 o", "c C 3 k"), want: "a in place, b in place", refused: true},
		{name: "one of each", now: declare("x X 1 n", "b B 2 o", "c C 3 k"), want: "a replaced, b in place", refused: true},
		{name: "one of each, confirmed", now: declare("x X 1 n", "b B 2 o", "c C 3 k"), confirmed: []string{"b"}, want: "a replaced, b in place"},
		{name: "second replacement", now: declare("x X 1 n", "b B 2 o", "c C 3 k"), unfinished: []Declaration{declare("x X 1 n", "b B 2 j", "c C 3 k")},
			want: "b in place, a replaced, b in place", refused: true},
		{name: "replacement of a replacement", now: declare("x X 1 o", "b B 2 j", "c C 3 k"), unfinished: []Declaration{declare("x X 1 n", "b B 2 j", "c C 3 k")},
			want: "x in place, a replaced"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := Between(c.now, append(c.unfinished, was), Options{Confirmed: c.confirmed})
			if err := got.CheckOneAtATime(); describe(got) != c.want || (err != nil) != c.refused {
				t.Errorf("got %q and the error %v; want %q, refused: %t", describe(got), err, c.want, c.refused)
			}
		})
	}
}

func TestLeaving_OmitsMachinesReplacedInPlace(t *testing.T) {
	for _, deletes := range []bool{true, false} {
		got := Between(declare("a X 1 n", "y Y 2"), []Declaration{declare("a A 1 i", "b B 2", "c C 3")}, Options{DeleteData: deletes}).Leaving()
		if len(got) != 2 || !got["b"].Replaced || got["c"].Replaced || got["c"].DeleteData != deletes {
			t.Errorf("deleteData %t: got %+v; want b, which is replaced, and c, which is not", deletes, got)
		}
	}
}

func TestBetween_ComponentWithoutIDsMoves(t *testing.T) {
	now := declare("b B 0")
	now.IDs = nil
	if got := describe(Between(now, []Declaration{{Targets: declare("a A 0").Targets}}, Options{})); got != "a replaced" {
		t.Errorf("got %q, want a replaced", got)
	}
}

func TestSameAddress_DefaultPort(t *testing.T) {
	if h := (remote.Host{Address: "A"}); !SameAddress(h, remote.Host{Address: "A", Port: 22}) || SameAddress(h, remote.Host{Address: "A", Port: 23}) {
		t.Error("an omitted port must equal port 22, and no other")
	}
}
