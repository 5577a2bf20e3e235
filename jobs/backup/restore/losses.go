package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"weir/jobs/backup/archive"
)

// Loss is a reason why a restored topic can differ from its source at the requested time.
type Loss struct {
	Cause string `json:"cause"`
	// Remedy describes how to avoid the loss.
	Remedy string `json:"remedy"`
	kind   lossKind
}

type lossKind int

const (
	permanent lossKind = iota
	// lagging is a loss that a later checkpoint can resolve.
	lagging
	damage
)

const (
	otherTime    = "choose another --time"
	repairBackup = "repair the backup (docs/backups.md#a-damaged-object)"
)

func (p *point) lose(kind lossKind, remedy, format string, args ...any) {
	if l := (Loss{fmt.Sprintf(format, args...), remedy, kind}); !slices.Contains(p.losses, l) {
		p.losses = append(p.losses, l)
	}
}

// damaged records a damaged object as a loss, and returns any other error.
func (p *point) damaged(err error) error {
	if !archive.IsDamaged(err) {
		return err
	}
	p.lose(damage, repairBackup, "%v", err)
	return nil
}

// Check refuses a plan that has a loss which the request does not accept.
func (r Request) Check(plan []*Topic) error {
	for _, t := range plan {
		for _, l := range t.Losses {
			accepted, flag := r.AcceptDataLoss, "--accept-data-loss"
			if l.kind == damage {
				accepted, flag = r.SkipDamaged, "--skip-damaged"
			}
			if !accepted {
				return refuse(fmt.Sprintf("%s; to restore it anyway, add %s", l.Remedy, flag), "topic %s cannot be restored completely: %s", t.Source, l.Cause)
			}
		}
	}
	return nil
}

// Lagging reports whether a later checkpoint can resolve one of the topic's losses.
func (t *Topic) Lagging() bool {
	return t.Action != Resume && slices.ContainsFunc(t.Losses, func(l Loss) bool { return l.kind == lagging })
}

// whileLive returns the kind of a loss that the service can still resolve if it is copying the generation.
func whileLive(t *archive.Topic) lossKind {
	if t.Live() {
		return lagging
	}
	return permanent
}

// checkRange verifies that the backup of a topic had begun at the view's time, and has reached it.
func (v view) checkRange(p *point, first *archive.Topic) {
	switch t := p.source; {
	case v.before == nil:
		p.lose(permanent, otherTime, "the backup is restorable only from %s to %s, because it began then or older checkpoints have expired after `keep`",
			FormatTime(cmp.Or(v.after, v.head).Time), FormatTime(v.head.Time))
	case v.before.Find(first) == nil && (v.createdLater(first) || !v.covered(t.Name)):
		p.lose(permanent, otherTime, "the backup has the topic only since %s", FormatTime(first.Since))
	case v.complete(t):
	case t.CompleteAt.IsZero():
		p.lose(whileLive(t), "check its progress with `ops backup list`", "the first copy of the topic has not completed")
	case t.Live():
		p.lose(lagging, "wait for the backup, or pass --time "+FormatTime(t.CompleteAt), "the backup is complete only up to %s", FormatTime(t.CompleteAt))
	default:
		p.lose(permanent, "pass --time "+FormatTime(t.CompleteAt)+v.orNextLog(t), "the topic was %s, and its backup is complete only up to %s", t.State, FormatTime(t.CompleteAt))
	}
}

// orNextLog describes how to select the log that followed a generation, if there is one.
func (v view) orNextLog(t *archive.Topic) string {
	for _, next := range v.generations(t.Name) {
		if next.Generation > t.Generation {
			return ", or a time after " + FormatTime(next.Since) + " for the next log with this name"
		}
	}
	return ""
}

// checkClock verifies that the checkpoints around the view's time have reliable times.
func (v view) checkClock(p *point, now time.Time) {
	for _, c := range []*archive.Checkpoint{v.before, v.after, p.next} {
		if c == nil || v.at.IsZero() {
			continue
		}
		ahead := c.Time.Sub(now) // a clock that has not been corrected yet
		if !c.SteadyTime.IsZero() {
			ahead += v.head.Steady().Sub(c.SteadyTime)
		}
		if wrong := max(ahead, c.Corrected.Abs()); wrong > maxSkew {
			p.lose(permanent, "check this host's clock too, and choose another --time or none", "the clock of the backup's machine was wrong by about %v at that time", wrong.Round(time.Minute))
			return
		}
	}
}

// checkRestoring verifies that the source was not itself being restored.
func (v view) checkRestoring(p *point) {
	t := p.source
	if next := cmp.Or(v.log(p.next, t), t); !restoring(p.Settings) && !restoring(next.Settings) {
		return
	}
	remedy, kind := otherTime, permanent
	if earlier := v.earlierLog(t); earlier != nil {
		remedy = "to restore the original topic, pass " + lastTime(earlier)
	}
	if v.at.IsZero() {
		kind = whileLive(t)
	}
	p.lose(kind, remedy, "this copy was made while a restore into the topic was unfinished")
}

// earlierLog returns the last log before t that had the same name, had records, and was not an unfinished restore. It can be nil.
func (v view) earlierLog(t *archive.Topic) *archive.Topic {
	for _, earlier := range slices.Backward(v.generations(t.Name)) {
		if earlier.Generation < t.Generation && earlier.Bytes > 0 && earlier.State != archive.Superseded && !restoring(earlier.Settings) {
			return earlier
		}
	}
	return nil
}

// lastTime returns the flag that selects all stored records of a generation that has ended.
func lastTime(t *archive.Topic) string { return "--time " + FormatTime(t.SeenAt) }

// checkDamage reads the point's segments if the generation is known to have a damaged one.
func (v view) checkDamage(ctx context.Context, p *point) error {
	if !p.source.Damaged {
		return nil
	}
	first, err := v.archive.Seek(ctx, p.source, p.from)
	if err != nil {
		return err
	}
	for s, err := range v.archive.Segments(ctx, p.source, first, p.source.NextSegment) {
		if err != nil || s.Reached(p.until) {
			return p.damaged(err)
		}
	}
	return nil
}
