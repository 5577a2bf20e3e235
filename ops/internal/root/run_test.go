package root

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"
)

func TestShutdownSignals_ExcludeSIGHUPUnderNohup(t *testing.T) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // undo any ignore, in case the test itself runs under nohup
	if !slices.Contains(shutdownSignals(), os.Signal(syscall.SIGHUP)) {
		t.Error("a closed terminal does not end a run in good order")
	}
	signal.Ignore(syscall.SIGHUP) // simulate nohup
	defer signal.Reset(syscall.SIGHUP)
	if slices.Contains(shutdownSignals(), os.Signal(syscall.SIGHUP)) {
		t.Error("a run under nohup ends with its terminal")
	}
}
