// Package timeout limits how long weir waits for machines and brokers. Each timeout is sized for a healthy
// system nearby, and a single factor scales all of them. The factor is the larger of --slow and the one that follows
// from the measured round-trip time; see [Distance]. Like a deadline, it is carried in the context so that it reaches
// every wait.
//
// This package is not part of weir's public API.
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

// Variable is the environment variable that sets the factor for both ops and the provider. It is equivalent to
// --slow.
const Variable = "WEIR_SLOW"

// maxFactor is the largest allowed factor. Anything larger would turn timeouts of seconds into hours.
const maxFactor = 100

type key struct{}

// Parse parses a factor from 1 to 100, such as "3", "1.5" or "3x". The empty string means 1.
func Parse(text string) (float64, error) {
	if text == "" {
		return 1, nil
	}
	factor, err := strconv.ParseFloat(strings.TrimSuffix(text, "x"), 64)
	if err != nil || math.IsNaN(factor) || factor < 1 || factor > maxFactor {
		return 1, fmt.Errorf("expected a timeout factor between 1 and %[2]d, got %[1]q", text, maxFactor)
	}
	return factor, nil
}

// With returns a context in which all timeouts are multiplied by at least factor.
func With(ctx context.Context, factor float64) context.Context {
	return context.WithValue(ctx, key{}, factor)
}

// Factor returns the timeout factor of ctx, or 1 if none is set. It can change while the distance is being measured.
func Factor(ctx context.Context) float64 {
	factor, set := ctx.Value(key{}).(float64)
	if !set {
		factor = 1
	}
	if d := distanceOf(ctx); d != nil {
		distant, _ := d.factor()
		factor = max(factor, distant)
	}
	return factor
}

// Scaled returns limit scaled by the factor of ctx.
func Scaled(ctx context.Context, limit time.Duration) time.Duration {
	factor := Factor(ctx)
	if factor == 1 {
		return limit
	}
	longer := time.Duration(float64(limit) * factor)
	if longer > time.Second {
		longer = longer.Round(100 * time.Millisecond) // round for readable messages
	}
	return longer
}

// Limit returns a context that expires after limit, scaled by the factor of ctx. Its cause is an *Error.
func Limit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return LimitTo(ctx, limit, "no response within")
}

// LimitTo is like Limit with a custom message. what precedes the duration in the error, for example "not done
// after".
func LimitTo(ctx context.Context, limit time.Duration, what string) (context.Context, context.CancelFunc) {
	return limitWithCause(ctx, limit, func() error {
		return &Error{What: what, After: Scaled(ctx, limit), factor: Factor(ctx)}
	})
}

// Within is like Limit for a caller that describes the timeout itself. The cause is context.DeadlineExceeded.
func Within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return limitWithCause(ctx, limit, func() error { return context.DeadlineExceeded })
}

func limitWithCause(
	ctx context.Context, limit time.Duration, cause func() error,
) (context.Context, context.CancelFunc) {
	if unmeasured(ctx) {
		return newProvisional(ctx, limit, cause)
	}
	return context.WithTimeoutCause(ctx, Scaled(ctx, limit), cause())
}

// NoResponse returns the error for a response that did not arrive within limit.
func NoResponse(ctx context.Context, limit time.Duration) *Error {
	return &Error{What: "no response within", After: Scaled(ctx, limit), factor: Factor(ctx)}
}

// Cause returns the cause of ctx if err is a library's generic timeout error and ctx has expired. Otherwise it
// returns err.
func Cause(ctx context.Context, err error) error {
	var netErr net.Error
	if !errors.As(err, &netErr) || !netErr.Timeout() {
		return err
	}
	if _, explained := errors.AsType[*Error](err); explained {
		return err
	}
	// A connection with the same deadline may time out slightly before ctx does.
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
	if ctx.Err() == nil {
		return err
	}
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" { // keep the dial details in the message
		late := *dial
		late.Err = context.Cause(ctx)
		return &late
	}
	return context.Cause(ctx)
}

// Error is a timeout error. The error that wraps it identifies what timed out.
type Error struct {
	// What and After form the message, as in "no answer within" followed by "3s".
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
	return text + fmt.Sprintf("; to wait longer, pass --slow %g or set %s=%[1]g", math.Ceil(max(1, e.factor)*more), Variable)
}

// Timeout and Temporary implement net.Error.
func (e *Error) Timeout() bool   { return true }
func (e *Error) Temporary() bool { return true }

// Is makes e match context.DeadlineExceeded and os.ErrDeadlineExceeded.
func (e *Error) Is(target error) bool {
	return target == context.DeadlineExceeded || target == os.ErrDeadlineExceeded
}

// Pause sleeps for d. If ctx ends first, it returns the context's cause.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Bounded calls f, which takes no context, and returns when f returns or ctx ends. In the latter case f keeps
// running in the background until its own timeouts stop it, and its result is closed if it is an io.Closer.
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
			o := <-done
			if late, ok := any(o.value).(io.Closer); ok && o.err == nil { // a failure may return a nil pointer
				_ = late.Close() // the caller has already returned
			}
		}()
		var zero T
		return zero, context.Cause(ctx)
	}
}
