package ui_test

import (
	"os"
	"testing"

	"weir/ops/internal/ui"
)

func TestEnterRawMode_RequestsTerminalOnlyForTerminalOutput(t *testing.T) {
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
	for out, want := range map[*os.File]string{terminal: "xterm", pipe: ""} {
		c := ui.Console{In: terminal, Interactive: true, Out: out}
		got, restore, err := c.EnterRawMode(func(string) string { return "xterm" })
		if err != nil {
			t.Fatal(err)
		}
		restore()
		if got.Kind != want {
			t.Errorf("output to %s: got terminal %q, want %q", out.Name(), got.Kind, want)
		}
	}
}
