package verify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/fetch"
	"weir/provision/inventory"
)

func TestCheckFormat(t *testing.T) {
	some := func(n int, at time.Duration, value string) []recentRecord {
		return slices.Repeat([]recentRecord{classify(&fetch.Record{Time: at.Milliseconds(), Value: []byte(value)})}, n)
	}
	const visit = "/a|1|0.5|1\n"
	const header = "2027-01-09T10:00:01.000001+00:00 web nginx: "
	for name, c := range map[string]struct {
		records          []recentRecord
		warning, failure string
	}{
		"no records":        {},
		"half":              {records: slices.Concat(some(5, 0, visit), some(5, 0, "x"))},
		"half with a space": {records: slices.Concat(some(5, 0, visit), some(5, 0, " "+visit))},
		"fixed, busy site":  {records: slices.Concat(some(2000, 0, "x"), some(600, time.Second, visit))},
		"fixed, quiet site": {records: slices.Concat(some(2000, 0, " "+visit), some(1, 2*time.Hour, visit))},
		"most": {
			records: slices.Concat(some(1, 0, visit), some(3, 0, "\x1b`GET"), some(1, 0, "")),
			warning: `4 of the last 5 records, such as "\x1b\x60GET": invalid behavior message (not-four-fields)`,
		},
		"JSON":     {records: some(1, 0, `{"log":"/about|1|0|0"}`), warning: "the record is JSON"},
		"a number": {records: some(1, 0, "7"), warning: "not-four-fields"},
		"space": {
			records: slices.Concat(some(1, 0, visit), some(2, 0, header+visit), some(3, 0, " /b|1|0|0")),
			failure: `5 of the last 6 records, such as " /b|1|0|0": the page id begins with a space, which a shipper's`,
		},
		"syslog header": {records: some(1, 0, header+visit), failure: "begins with a syslog header"},
	} {
		t.Run(name, func(t *testing.T) {
			var r recorder
			checkFormat(inventory.Job{Name: "p"}, func() ([]recentRecord, error) { return c.records, nil }, &r)
			failure := ""
			for _, f := range r.findings {
				failure += f.Found
			}
			for _, pair := range [][2]string{{strings.Join(r.warnings, ""), c.warning}, {failure, c.failure}} {
				if got, want := pair[0], pair[1]; !strings.Contains(got, want) || (want == "" && got != "") {
					t.Errorf("got %q, want %q", got, want)
				}
			}
		})
	}
}
