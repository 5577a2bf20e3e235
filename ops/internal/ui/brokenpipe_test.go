package ui_test

import (
	"os"
	"os/signal"
	"syscall"
	"testing"

	"weir/ops/internal/ui"
)

func TestConsole_SurvivesBrokenPipe(t *testing.T) {
	defer signal.Reset(syscall.SIGPIPE)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	r.Close()
	c := &ui.Console{Out: w, Err: w}
	if _, err := c.Out.Write([]byte("before")); err == nil {
		t.Fatal("somebody reads the pipe")
	}
	c.IgnoreBrokenPipe()
	if _, err := c.Out.Write([]byte("meanwhile")); err != nil {
		t.Errorf("the change would end with %v", err)
	}
	if !signal.Ignored(syscall.SIGPIPE) {
		t.Error("the change would be killed at its next word")
	}
}
