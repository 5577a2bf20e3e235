// Package timeout bounds what machines and brokers are waited for. Each limit is that of
// a healthy one; where they are slow, one factor makes all of them longer. It is part of
// the context, as deadlines are, so that it reaches whatever waits.
package timeout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

// Variable holds the factor, for ops and for the provider alike; --slow is the same.
const Variable = "WEIR_SLOW"

// most bounds the factor: beyond it a limit of seconds would be one of hours.
const maxFactor = 100

type key struct{}

// Parse reads a factor from 1 to 100: "3", "1.5" or "3x". Nothing is 1.
func Parse(text string) (float64, error) {
	if text == "" {
		return 1, nil
	}
	factor, err := strconv.ParseFloat(strings.TrimSuffix(text, "x"), 64)
	if err != nil || math.IsNaN(factor) || factor < 1 || factor > maxFactor {
		return 1, fmt.Errorf("%q is not how many times longer to wait: want 1 to %d, such as 3", text, maxFactor)
	}
	return factor, nil
}

// With returns a context in which every limit is so many times longer.
func With(ctx context.Context, factor float64) context.Context {
	return context.WithValue(ctx, key{}, factor)
}

// Factor returns the factor by which limits are longer; 1 where none was set.
func Factor(ctx context.Context) float64 {
	if factor, ok := ctx.Value(key{}).(float64); ok {
		return factor
	}
	return 1
}

// Of is a limit as it is in this context.
func Of(ctx context.Context, limit time.Duration) time.Duration {
	factor := Factor(ctx)
	if factor == 1 {
		return limit
	}
	longer := time.Duration(float64(limit) * factor)
	if longer > time.Second {
		longer = longer.Round(100 * time.Millisecond) // people read it
	}
	return longer
}

// Limit ends ctx when a limit is over, as it is in this context. The cause is an *Error.
func Limit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return LimitTo(ctx, limit, "no answer within")
}

// LimitTo is Limit for more than an answer: what says in front of the time what is
// missing then, "not done after" for example.
func LimitTo(ctx context.Context, limit time.Duration, what string) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, Of(ctx, limit), &Error{What: what, After: Of(ctx, limit), factor: Factor(ctx)})
}

// Late is the error of an answer that did not come within a limit.
func Late(ctx context.Context, limit time.Duration) *Error {
	return &Error{What: "no answer within", After: Of(ctx, limit), factor: Factor(ctx)}
}

// Why is err, and where that is only how a library tells that ctx ran out of time, the
// cause of that.
func Why(ctx context.Context, err error) error {
	var netErr net.Error
	if !errors.As(err, &netErr) || !netErr.Timeout() {
		return err
	}
	if _, explained := errors.AsType[*Error](err); explained {
		return err
	}
	// A connection has the same deadline, and may notice it a moment earlier.
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	if ctx.Err() == nil {
		return err
	}
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" { // what was waited for matters
		late := *dial
		late.Err = context.Cause(ctx)
		return &late
	}
	return context.Cause(ctx)
}

// Error says that time ran out. Whose answer was waited for is said by what wraps it.
type Error struct {
	// What is missing After that time: "no answer within".
	What  string
	After time.Duration

	factor float64
}

func (e *Error) Error() string {
	text := fmt.Sprintf("%s %s", e.What, e.After)
	const more = 3
	if e.factor*more > maxFactor {
		return text
	}
	return text + fmt.Sprintf("; to wait longer: --slow %g, or %s=%[1]g", math.Ceil(max(1, e.factor)*more), Variable)
}

// Timeout and Temporary make it a net.Error.
func (e *Error) Timeout() bool   { return true }
func (e *Error) Temporary() bool { return true }

// Is makes it one of the errors of time that is over.
func (e *Error) Is(target error) bool {
	return target == context.DeadlineExceeded || target == os.ErrDeadlineExceeded
}

// Pause waits for d. It returns why ctx has ended, where that was sooner.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Bounded calls a function that takes no context and returns when it does or
// when ctx ends. In the second case the function goes on by itself until limits
// of its own end it. What
// it opens then, an io.Closer, is closed.
func Bounded[T any](ctx context.Context, f func() (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		value, err := f()
		done <- outcome{value, err}
	}()
	select {
	case o := <-done:
		return o.value, o.err
	case <-ctx.Done():
		go func() {
			if late, ok := any((<-done).value).(io.Closer); ok {
				_ = late.Close() // nobody has it
			}
		}()
		var zero T
		return zero, context.Cause(ctx)
	}
}
