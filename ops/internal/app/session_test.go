package app

import (
	"context"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/ui"
)

// slowReader delays its first read, like a user who takes a while to respond.
type slowReader struct {
	io.Reader
	after time.Duration
}

func (t *slowReader) Read(p []byte) (int, error) {
	time.Sleep(t.after)
	t.after = 0
	return t.Reader.Read(p)
}

func TestTimeout_PausedDuringPrompt(t *testing.T) {
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM) // signal handling cannot be initialized inside a synctest bubble
	defer stop()
	synctest.Test(t, func(t *testing.T) {
		a := &App{Console: &ui.Console{In: &slowReader{strings.NewReader("yes\n"), 2 * ChangeTimeout}, Interactive: true, Err: io.Discard}}
		ctx, cancel := a.withTimeout(t.Context(), ChangeTimeout)
		defer cancel()
		if yes, err := a.Confirm(&Consent{}, "change it"); !yes || err != nil || ctx.Err() != nil {
			t.Errorf("got %t, %v, and %v for the change", yes, err, context.Cause(ctx))
		}
		time.Sleep(ChangeTimeout + time.Second)
		if err := context.Cause(ctx); err == nil || !strings.Contains(err.Error(), "timed out after 1m30s") {
			t.Errorf("the change is not limited: %v", err)
		}
	})
}
