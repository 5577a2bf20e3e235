package popularity

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// Progress tracks how much of a state has been loaded. The zero value is ready to use, and it is safe for
// concurrent use.
type Progress struct{ pages, expected, buckets atomic.Int64 }

func (p *Progress) expect(pages int64) { p.expected.Add(pages) }

func (p *Progress) page() { p.pages.Add(1) }

func (p *Progress) bucket() { p.buckets.Add(1) }

// String describes the progress: the pages loaded, their percentage, and the time buckets loaded. Buckets have
// no percentage because their total is not known in advance.
func (p *Progress) String() string {
	pages, expected, buckets := p.pages.Load(), p.expected.Load(), p.buckets.Load()
	if expected == 0 {
		return "starting"
	}
	text := fmt.Sprintf("restoring: %d of %d pages (%d%%)", pages, expected, 100*pages/expected)
	if buckets > 0 {
		text += fmt.Sprintf(", %d time bucket entries", buckets)
	}
	return text
}

// progressInterval is how often a long restore logs its progress.
const progressInterval = time.Second

// report logs the progress until ctx is done. A restore shorter than progressInterval logs nothing.
func (p *Progress) report(ctx context.Context, log *slog.Logger) {
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			log.Info(p.String())
		}
	}
}
