package connectcmd

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/mirror"
)

const (
	// verifyTimeout allows for terabytes. Each request has its own, short timeout.
	verifyTimeout = 7 * 24 * time.Hour
	// verifyMemory is the heap size, for each mirror, at which the garbage collector runs, however little is in use.
	verifyMemory = 128 << 20
	// progressInterval is the shortest time between two progress lines.
	progressInterval = 5 * time.Second
)

func resumeFlag(c *cobra.Command) *string {
	path := c.Flags().String("resume-file", "", "continue the comparison that is saved in this `file`, if it exists, and save this one in it")
	app.Selects(c.Flags(), "resume-file")
	return path
}

// withComparison provides a comparison for a number of concurrent mirrors. It saves the progress even if do fails.
func (a commands) withComparison(resumeFile string, concurrent int, do func(*mirror.Comparison) error) error {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(concurrent) * verifyMemory))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var reported time.Time
	comparison := mirror.NewComparison(func(p mirror.Progress) {
		if now := a.Console.Now(); now.Sub(reported) >= progressInterval {
			reported = now
			a.Console.Progress(fmt.Sprintf("comparing records: %d of %d partitions done, %s read from the source", p.Done, p.Total, table.Bytes(p.Bytes)))
		}
	})
	if resumeFile == "" {
		return do(comparison)
	}
	if err := comparison.Load(resumeFile); err != nil {
		return err
	}
	if err := comparison.Save(resumeFile); err != nil { // fail now rather than after hours
		return err
	}
	return errors.Join(do(comparison), comparison.Save(resumeFile))
}
