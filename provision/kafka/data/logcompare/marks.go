package logcompare

import (
	"context"
	"errors"
	"slices"
)

// Mark holds the offsets of one record in both logs, and its timestamp. The logs are equal between any two marks of
// a [Result].
type Mark struct {
	Source int64 `json:"source"`
	Copied int64 `json:"copied"`
	Time   int64 `json:"time"`
}

// markInterval is the number of offsets between marks, and so the most that is read again after retention has moved
// the start of a log.
const markInterval = 100_000

// mark moves the last mark to m, or adds m once the last mark is a full interval after its predecessor.
func (r *Result) mark(m Mark) {
	if n := len(r.Marks); n >= 2 && r.Marks[n-1].Source-r.Marks[n-2].Source < markInterval {
		r.Marks[n-1] = m
		return
	}
	r.Marks = append(r.Marks, m)
}

// resume returns the result up to the last mark, or an empty result if everything must be compared. Without
// compaction, a log loses records only at its ends. The last mark reveals a truncation, and the records up to the
// first remaining mark are compared again.
func (o Options) resume(ctx context.Context, source, copied Range) (Result, error) {
	marks := slices.DeleteFunc(slices.Clone(o.Marks), func(m Mark) bool { return m.Source < source.Start || m.Copied < copied.Start })
	if len(marks) == 0 {
		return Result{}, nil
	}
	if intact, err := o.intact(ctx, source, copied, marks[len(marks)-1]); err != nil || !intact {
		return Result{}, err
	}
	source.End, copied.End = marks[0].Source+1, marks[0].Copied+1
	r, err := o.compareInOrder(ctx, source, copied, Result{})
	if err != nil || r.Missing != nil || r.Extra != nil {
		return Result{}, err
	}
	earlier := slices.DeleteFunc(r.Marks, func(m Mark) bool { return m.Source == marks[0].Source })
	r.Marks, r.Resumed = append(earlier, marks...), true
	return r, nil
}

// intact reports whether both logs still have the marked record.
func (o Options) intact(ctx context.Context, source, copied Range, m Mark) (bool, error) {
	a, sourceErr := Range{source.Log, m.Source, min(source.End, m.Source+1)}.First(ctx)
	b, copyErr := Range{copied.Log, m.Copied, min(copied.End, m.Copied+1)}.First(ctx)
	return a != nil && b != nil && a.Time == m.Time && o.equal(a, b), errors.Join(sourceErr, copyErr)
}
