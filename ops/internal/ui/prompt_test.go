package ui_test

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"weir/ops/internal/ui"
)

// interruptingWriter simulates Ctrl-C as soon as a prompt is written to it.
type interruptingWriter struct{ pressed bool }

func (i *interruptingWriter) Write(text []byte) (int, error) {
	if i.pressed {
		return len(text), nil
	}
	i.pressed = true
	return len(text), syscall.Kill(syscall.Getpid(), syscall.SIGINT)
}

func TestAsk_ReturnsOnInterrupt(t *testing.T) {
	typed, _ := io.Pipe() // never receives any input
	defer typed.Close()
	if answer, err := (&ui.Console{In: typed, Err: &interruptingWriter{}}).Prompt("Type yes:"); !errors.Is(err, ui.ErrInterrupted) {
		t.Errorf("got %q, %v, want %v", answer, err, ui.ErrInterrupted)
	}
}
