package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// skewWarning is the clock skew that triggers a warning. Beyond it, logs and records from different
	// machines can no longer be ordered by timestamp. Synchronized machines are within about 10 ms of each
	// other.
	skewWarning = 500 * time.Millisecond
	// maxSkew is the largest accepted clock skew. More than this indicates an unsynchronized clock, which
	// affects time-based retention, because log.retention.hours is applied to record timestamps.
	maxSkew = 30 * time.Second
)

// checkClocks compares the machines' clocks with each other and with the local clock. It treats the median as
// correct, so that it reports the one wrong clock instead of all the others. The wrong clock may be the local
// one.
func checkClocks(seen []observation, r *Result) {
	seen = reachable(seen)
	right, doubt := medianOffset(seen)
	for _, s := range seen {
		offset, uncertain := s.probe.offset()
		skew := offset - right
		uncertain += doubt
		certain := max(skew.Abs()-uncertain, 0)
		found := fmt.Sprintf("clock is %s %s (+/- %s)", round(skew), direction(skew), round(uncertain))
		switch next := "enable time synchronization with chrony or systemd-timesyncd: " + timeSyncCommand(s); {
		case certain > maxSkew:
			r.refuse(s, found, "a clock skew of at most "+maxSkew.String(), next)
		case certain > skewWarning:
			r.advise(s, found, "a clock skew of at most "+skewWarning.String(), next)
		case s.probe.synchronised == "no" && !s.observed.Facts.Container:
			r.advise(s, "clock is not synchronized ("+or(join(s.probe.timekeepers), "no time synchronization service is running")+")", "a synchronized clock", next)
		default:
			r.note(s, "within %s of the other machines%s", round(skew.Abs()+uncertain), describeSync(s))
		}
	}
	if right.Abs()-doubt > skewWarning {
		r.Evidence = append(r.Evidence, Note{Text: fmt.Sprintf("this host's clock is %s %s; the machines' clocks agree with each other", round(right), direction(-right))})
	}
}

// medianOffset returns the median clock offset and its margin of error. The local clock is included, and is the
// reference if there is only one machine.
func medianOffset(seen []observation) (offset, uncertain time.Duration) {
	if len(seen) < 2 {
		return 0, 0
	}
	all := [][2]time.Duration{{0, 0}}
	for _, s := range seen {
		offset, uncertain := s.probe.offset()
		all = append(all, [2]time.Duration{offset, uncertain})
	}
	slices.SortFunc(all, func(a, b [2]time.Duration) int { return cmp.Compare(a[0], b[0]) })
	right := all[(len(all)-1)/2]
	return right[0], right[1]
}

func direction(skew time.Duration) string {
	if skew < 0 {
		return "behind"
	}
	return "ahead"
}

// round formats the absolute value of d with an appropriate precision.
func round(d time.Duration) string {
	d = d.Abs()
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

// timeSyncCommand returns the command that sets up time synchronization on the machine's distribution.
func timeSyncCommand(s observation) string {
	if s.observed.Facts.PackageManager == "apt" {
		return "apt-get install systemd-timesyncd"
	}
	return "timedatectl set-ntp true"
}

// describeSync describes how the clock is synchronized, if that is known.
func describeSync(s observation) string {
	switch {
	case s.probe.synchronised == "yes" && len(s.probe.timekeepers) > 0:
		return ", synchronized by " + strings.Join(s.probe.timekeepers, " ")
	case s.probe.synchronised == "yes":
		return ", synchronized"
	case s.observed.Facts.Container:
		return ", uses the container host's clock"
	}
	return ""
}
