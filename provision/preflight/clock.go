package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// skewTold is a difference that a person should know of: logs and records of
	// different machines can no longer be put into order by their times. Machines
	// that keep time with others are within some 10 ms of each other.
	skewWarning = 500 * time.Millisecond
	// skewRefused is the skew of a clock that is not synchronised: what is kept or deleted
	// by time (log.retention.hours by a record's own time) goes by it.
	maxSkew = 30 * time.Second
)

// judgeClocks compares the clocks with each other and with this computer's. The
// one in the middle is taken to be right, so that one wrong clock is named and
// not all the others: it may well be this computer's.
func checkClocks(seen []observation, r *Result) {
	seen = reachable(seen)
	right, doubt := medianOffset(seen)
	for _, s := range seen {
		offset, uncertain := s.probe.offset()
		skew := offset - right
		uncertain += doubt
		certain := max(skew.Abs()-uncertain, 0)
		found := fmt.Sprintf("its clock is %s %s (within %s)", round(skew), direction(skew), round(uncertain))
		switch next := "synchronise it with chrony or systemd-timesyncd: " + timeSyncCommand(s); {
		case certain > maxSkew:
			r.refuse(s, found, "at most "+maxSkew.String(), next)
		case certain > skewWarning:
			r.advise(s, found, "at most "+skewWarning.String(), next)
		case s.probe.synchronised == "no" && !s.observed.Facts.Container:
			r.advise(s, "its clock is not synchronised ("+or(join(s.probe.timekeepers), "no service for it runs")+")", "a clock that is synchronised", next)
		default:
			r.note(s, "within %s of the others%s", round(skew.Abs()+uncertain), describeSync(s))
		}
	}
	if right.Abs()-doubt > skewWarning {
		r.Evidence = append(r.Evidence, Note{Text: fmt.Sprintf("this computer's clock is %s %s: the machines agree with each other", round(right), direction(-right))})
	}
}

// middle is the offset of the clock in the middle of all, and by how much it may
// be wrong. This computer's is one of them, and the one that counts where there
// is only one machine to compare it with.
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

// round is a duration without its sign, as exactly as matters.
func round(d time.Duration) string {
	d = d.Abs()
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

// keepTime returns the command that sets up time synchronisation, by the family of the
// distribution.
func timeSyncCommand(s observation) string {
	if s.observed.Facts.PackageManager == "apt" {
		return "apt-get install systemd-timesyncd"
	}
	return "timedatectl set-ntp true"
}

// kept says who keeps the time, where that is known.
func describeSync(s observation) string {
	switch {
	case s.probe.synchronised == "yes" && len(s.probe.timekeepers) > 0:
		return ", synchronised by " + strings.Join(s.probe.timekeepers, " ")
	case s.probe.synchronised == "yes":
		return ", synchronised"
	case s.observed.Facts.Container:
		return ", the computer's own"
	}
	return ""
}
