package exporter

import (
	"strconv"
	"strings"
	"time"

	"weir/jobs/groups"
	"weir/jobs/popularity/request"
)

// breakAges returns, by topic, the age of the latest break that a calculator has noted in its committed offsets.
func breakAges(now time.Time, found []groups.Group) map[string]time.Duration {
	ages := map[string]time.Duration{}
	for _, g := range found {
		for _, p := range g.Partitions {
			text, noted := strings.CutPrefix(p.Metadata, request.BreakPrefix)
			seconds, err := strconv.ParseInt(text, 10, 64)
			if !noted || err != nil {
				continue
			}
			age := max(0, now.Sub(time.Unix(seconds, 0)))
			if other, known := ages[p.Topic]; !known || age < other {
				ages[p.Topic] = age
			}
		}
	}
	return ages
}
