package verify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/fetch"
)

func TestDescribeRejected(t *testing.T) {
	some := func(n int, at time.Duration, value string) []recentRecord {
		return slices.Repeat([]recentRecord{classify(&fetch.Record{Time: at.Milliseconds(), Value: []byte(value)})}, n)
	}
	const visit = "/a|1|0.5|1\n"
	for name, c := range map[string]struct {
		records []recentRecord
		want    string
	}{
		"no records":        {nil, ""},
		"half":              {slices.Concat(some(5, 0, visit), some(5, 0, "x")), ""},
		"fixed, busy site":  {slices.Concat(some(2000, 0, "x"), some(600, time.Second, visit)), ""},
		"fixed, quiet site": {slices.Concat(some(2000, 0, "x"), some(1, 2*time.Hour, visit)), ""},
		"most": {slices.Concat(some(1, 0, visit), some(3, 0, "\x1b`GET"), some(1, 0, "")),
			`4 of the last 5 records, such as "\x1b\x60GET": invalid behavior message (not-four-fields): expected page|clicks|minutes|like`},
	} {
		if got, _, _ := strings.Cut(describeRejected(c.records), ";"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
