package root

import (
	"os"
	"os/signal"
	"slices"
	"syscall"
	"testing"
)

func TestShutdownSignals_ExcludeSIGHUPUnderNohup(t *testing.T) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // not ignored, although this test may run under nohup itself
	if !slices.Contains(shutdownSignals(), os.Signal(syscall.SIGHUP)) {
		t.Error("a closed terminal does not end a run in good order")
	}
	signal.Ignore(syscall.SIGHUP) // as nohup does
	defer signal.Reset(syscall.SIGHUP)
	if slices.Contains(shutdownSignals(), os.Signal(syscall.SIGHUP)) {
		t.Error("a run under nohup ends with its terminal")
	}
}
