package ui_test

import (
	"os"
	"testing"

	"weir/ops/internal/ui"
)

func TestEnterRawMode_RequestsNoTerminalForRedirectedCommand(t *testing.T) {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	reader, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer pipe.Close()
	for _, c := range []struct {
		out   *os.File
		shell bool
		want  string
	}{{terminal, false, "xterm"}, {pipe, false, ""}, {pipe, true, "xterm"}} {
		console := ui.Console{In: terminal, Interactive: true, Out: c.out}
		got, restore, err := console.EnterRawMode(func(string) string { return "xterm" }, c.shell)
		if err != nil {
			t.Fatal(err)
		}
		restore()
		if got.Kind != c.want {
			t.Errorf("output to %s, shell %t: got terminal %q, want %q", c.out.Name(), c.shell, got.Kind, c.want)
		}
	}
}
