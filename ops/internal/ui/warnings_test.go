package ui_test

import (
	"bytes"
	"testing"

	"weir/ops/internal/ui"
)

func TestFail_MergesIdenticalMachineErrors(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"the same error on three machines",
			"up of stack prod failed:\n" +
				"  machine db-1 (10.0.0.1:22): unreachable: connection refused; try ssh admin@10.0.0.1\n" +
				"  machine db-10 (10.0.0.10:22): unreachable: connection refused; try ssh admin@10.0.0.10\n" +
				"  machine db-2 (10.0.0.2:22): unreachable: connection refused; try ssh admin@10.0.0.2",
			"error: up of stack prod failed:\n" +
				"  machine db-1 (10.0.0.1:22): unreachable: connection refused; try ssh admin@10.0.0.1\n" +
				"  the same applies to machine db-10 (10.0.0.10:22), machine db-2 (10.0.0.2:22)\n"},
		{"continuation lines",
			"it was not begun:\n  machine a: not fit\n    no Java\n  machine b: not fit\n    no Java\n  machine c: not fit\n    no room",
			"error: it was not begun:\n  machine a, machine b: not fit\n    no Java\n  machine c: not fit\n    no room\n"},
		{"a hint after each error",
			"failed:\n  machine a: off\n  hint: start it\n  machine b: full\n  hint: free space\n  machine c: off\n  hint: start it",
			"error: failed:\n  machine a, machine c: off\n  hint: start it\n  machine b: full\n  hint: free space\n"},
		{"one hint after all errors", "machine a: off\nmachine b: off\nhint: start it", "error: machine a, machine b: off\nhint: start it\n"},
		{"different hints", "machine a: off\nhint: start a\nmachine b: off\nhint: start b", "error: machine a, machine b: off\nhint: start a\nhint: start b\n"},
		{"the same machine twice", "machine a: off\nmachine b: off\nmachine a: off\nmachine b: off", "error: machine a, machine b: off\n"},
		{"two reasons", "machine a: off\nmachine b: on fire", "error: machine a: off\nmachine b: on fire\n"},
		{"no machine", "off\noff", "error: off\noff\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var stderr bytes.Buffer
			(&ui.Console{Err: &stderr}).Fail(c.text)
			if stderr.String() != c.want {
				t.Errorf("got:\n%s\nwant:\n%s", stderr.String(), c.want)
			}
		})
	}
}
