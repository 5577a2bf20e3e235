package machines

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
)

func TestSplitArgs(t *testing.T) {
	s := &opsconn.Session{Cluster: inventory.Cluster{Machines: []inventory.Machine{{Name: "m1"}, {Name: "m2"}}}}
	for name, c := range map[string]struct {
		words          []string
		dash           int
		machines, line []string
	}{
		"a machine":                   {[]string{"m2", "df", "-h"}, 1, []string{"m2"}, []string{"df", "-h"}},
		"two machines":                {[]string{"m1", "m2", "df"}, 2, []string{"m1", "m2"}, []string{"df"}},
		"a program before the dashes": {[]string{"df", "-h"}, 1, nil, []string{"df", "-h"}},
		"nothing before the dashes":   {[]string{"m1", "df"}, 0, nil, []string{"m1", "df"}},
		"no dashes":                   {[]string{"m1", "df"}, -1, nil, []string{"m1", "df"}},
		"no command after the dashes": {[]string{"m1"}, 1, nil, []string{"m1"}},
	} {
		machines, line, err := splitArgs(s, c.words, c.dash)
		if err != nil || !slices.Equal(machines, c.machines) || !slices.Equal(line, c.line) {
			t.Errorf("%s: of %q came %q on %q, want %q on %q (error %v)", name, c.words, line, machines, c.line, c.machines, err)
		}
	}
	if machines, line, err := splitArgs(s, []string{"m1", "m9", "df"}, 2); err == nil || !strings.Contains(err.Error(), "m9") {
		t.Errorf("behind a misspelt machine, %q would run on %q (error %v)", line, machines, err)
	}
}
