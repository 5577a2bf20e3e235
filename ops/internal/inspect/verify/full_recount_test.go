package verify

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/inspect/verify/recount"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

func TestSuperviseRecount(t *testing.T) {
	for _, tc := range []struct {
		name           string
		all            bool
		perSecond      int64
		want, progress string
	}{
		{"fits the check's time", false, 100_000, "<nil>", ""},
		{"cannot fit", false, 1000, errRecountTooSlow.Error(), ""},
		{"has no limit", true, 1000, "<nil>", "of 1000000 records"},
		{"stalls", true, 0, "no progress", "recounted 0 of"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				last, limit := "", 20*time.Second
				c := &checker{progress: func(line string) { last = line }}
				if tc.all {
					c.unlimited, limit = t.Context(), recountAllLimit
				}
				ctx, finish := context.WithTimeout(t.Context(), limit)
				defer finish()
				var p recount.Progress
				p.Total.Store(1_000_000)
				go func() {
					defer finish()
					for timeout.Pause(ctx, time.Second) == nil && p.Done.Add(tc.perSecond) < p.Total.Load() {
					}
				}()
				err := c.superviseRecount(ctx, inventory.Job{Name: "popularity"}, &p)
				if !strings.Contains(fmt.Sprint(err), tc.want) || !strings.Contains(last, tc.progress) || (last != "") != tc.all {
					t.Errorf("got %v after the progress %q, want %q after %q", err, last, tc.want, tc.progress)
				}
			})
		})
	}
}
