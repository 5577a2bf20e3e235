package backup

import (
	"context"
	"fmt"
	"strings"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/job/backup"
	"weir/provision/message/phrase"
)

const (
	// retryGrace allows the service to repeat a checkpoint that coincided with a leader election.
	retryGrace = 8 * time.Second
	checkLimit = retryGrace + 2*queryTimeout
)

// check passes if each backup's service reports no error, and its destination has all records up to at most one interval and
// 90 seconds ago. A running first copy, recent gaps and damaged objects are warnings.
func check(ctx context.Context, c descriptor.Checker) {
	c.SetActivity("waiting for the backups' destinations")
	var all Status
	c.Fail(c.Settle(ctx, retryGrace, func() (findings []report.Finding) {
		for _, b := range c.Cluster().Backups {
			_, _ = c.Connect(ctx, b.Machine) // records that the machine responds; Query reports any error
		}
		all = *Query(ctx, c.Session())
		for _, h := range all {
			if h.Problem != "" {
				findings = append(findings, report.UnitFinding(c.Cluster(), h.Machine, backup.Job(h.Name).Unit(), "a recent checkpoint in "+h.Location, "backup %s: %s", h.Name, h.Problem))
			}
		}
		return findings
	})...)
	var summaries []string
	for _, h := range all {
		c.AddMachines(h.Machine)
		summaries = append(summaries, fmt.Sprintf("%s: %s, %s", h.Name, phrase.Count(h.Topics, "topic"), h.recency()))
		switch {
		case h.Problem != "":
		case h.Topics == 0:
			c.Warn(fmt.Sprintf("backup %s has not found any matching topic", h.Name))
		case len(h.Copying) > 0:
			c.Warn(fmt.Sprintf("backup %s has no complete copy of %s yet", h.Name, phrase.List(h.Copying)))
		}
		if n := len(h.Incidents); n > 0 {
			c.Warn(fmt.Sprintf("backup %s: %s; see `ops backup list %[1]s`", h.Name, h.Incidents[n-1]))
		}
	}
	c.Summarize("%s", strings.Join(summaries, "; "))
}
