package startcheck

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"weir/provision/remote"
)

// ReportedFor is how long after an outage its losses are reported.
const ReportedFor = 30 * 24 * time.Hour

// Checkpoint is a replica's high watermark from before a crash. End is the end of its log after the crash.
type Checkpoint struct {
	Shortfall
	// TopicID is empty if it is unknown.
	TopicID string
	// Epoch is a leader epoch from before the crash, and is at least the epoch of every committed record.
	Epoch int32
	Time  time.Time
	// Lost is true if no other replica could refill this one.
	Lost bool
}

// CommittedFile returns the path of a broker's checkpoints. Deleting it ends the report of their losses.
func CommittedFile() string { return stateFile("committed") }

var committedLine = regexp.MustCompile(`^([\w.-]{1,249}) (\d{1,9}) (?:-|([\w-]{22})) (-1|\d{1,18}) (\d{1,18}) (-1|\d{1,9}) (\d{1,12}) (complete|incomplete|lost)\n$`)

// ReadCheckpoints returns the high watermarks that a broker's check has recorded within [ReportedFor] of now.
func ReadCheckpoints(ctx context.Context, on remote.Runner, now time.Time) ([]Checkpoint, error) {
	text, err := readState(ctx, on, "read the high watermarks of earlier crashes", CommittedFile())
	if err != nil {
		return nil, err
	}
	var all []Checkpoint
	for line := range strings.Lines(text) {
		m := committedLine.FindStringSubmatch(line)
		if m == nil {
			return all, fmt.Errorf("%s has a malformed line", CommittedFile())
		}
		c := Checkpoint{Shortfall{m[1], int32(number(m[2])), number(m[5]), number(m[4])}, m[3], int32(number(m[6])), time.Unix(number(m[7]), 0).UTC(), m[8] == "lost"}
		if now.Sub(c.Time) < ReportedFor {
			all = append(all, c)
		}
	}
	return all, nil
}
