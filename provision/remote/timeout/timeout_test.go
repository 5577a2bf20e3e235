package timeout

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestParse_AcceptsOneToHundred(t *testing.T) {
	for text, want := range map[string]float64{"": 1, "1": 1, "3": 3, "3x": 3, "2.5": 2.5, "100": 100} {
		if got, err := Parse(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"0", "0.5", "-3", "101", "NaN", "Inf", "x", "3 x", "30s", "many"} {
		if got, err := Parse(text); err == nil || !strings.Contains(err.Error(), "between 1 and 100") {
			t.Errorf("%q: got %v, %v; want a refusal that says what is right", text, got, err)
		}
	}
}

func TestLimit_ScalesByFactor(t *testing.T) {
	if got := Scaled(t.Context(), time.Second); got != time.Second {
		t.Errorf("without a factor: got %s, want 1s", got)
	}
	if got := Scaled(With(t.Context(), 2.5), 3*time.Second); got != 7500*time.Millisecond {
		t.Errorf("2.5 times 3 s: got %s", got)
	}
	ctx, cancel := Limit(context.WithoutCancel(With(t.Context(), 3)), 10*time.Millisecond)
	defer cancel()
	<-ctx.Done()
	want := "no response within 30ms; to wait longer, pass --slow 9 or set WEIR_SLOW=9"
	if got := context.Cause(ctx); got.Error() != want || !errors.Is(got, context.DeadlineExceeded) || !errors.Is(got, os.ErrDeadlineExceeded) {
		t.Errorf("got %q, want %q, which is a deadline's", got, want)
	}
	if got := NoResponse(With(t.Context(), 50), time.Second).Error(); got != "no response within 50s" {
		t.Errorf("nothing longer than a hundred times is to be had, and yet: %q", got)
	}
}

func TestWhy_ReplacesGenericTimeoutError(t *testing.T) {
	ctx, cancel := Limit(t.Context(), time.Millisecond)
	defer cancel()
	<-ctx.Done()
	refused := errors.New("connection refused")
	if got := Cause(ctx, refused); got != refused {
		t.Errorf("a refusal became %v", got)
	}
	if got := Cause(ctx, os.ErrDeadlineExceeded); got != context.Cause(ctx) {
		t.Errorf("a deadline's error became %v, want %v", got, context.Cause(ctx))
	}
	dial := Cause(ctx, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded})
	if op, ok := errors.AsType[*net.OpError](dial); !ok || !op.Timeout() || !strings.Contains(dial.Error(), "no response within 1ms") {
		t.Errorf("got %v, want that the connection was not made within 1ms", dial)
	}
	if got := Cause(t.Context(), os.ErrDeadlineExceeded); got != os.ErrDeadlineExceeded {
		t.Errorf("time that another limit took became %v", got)
	}
}

type closer struct{ closed bool }

func (c *closer) Close() error { c.closed = true; return nil }

func TestBounded_ClosesOnlyASuccessfulLateResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		late, returned := &closer{}, make(chan struct{})
		_, first := Bounded(ctx, func() (*closer, error) { <-returned; return late, nil })
		_, second := Bounded(ctx, func() (*closer, error) { <-returned; return nil, errors.New("refused") }) // closing nil would panic
		close(returned)
		synctest.Wait()
		if !late.closed || !errors.Is(first, context.Canceled) || !errors.Is(second, context.Canceled) {
			t.Errorf("closed: %t, errors: %v and %v; want true, and context.Canceled twice", late.closed, first, second)
		}
	})
}
