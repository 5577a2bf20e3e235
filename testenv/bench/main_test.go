package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestMain lets runCheck re-execute the test binary the same way it re-executes bench.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == checkCommand {
		if err := serveCheck(context.Background(), os.Stdin); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func TestChoose_SelectsSectionsInTableOrder(t *testing.T) {
	for _, c := range []struct{ list, want, wantErr string }{
		{"all", names(sections), ""},
		{"noop,install", "install,noop", ""},
		{"kraft", "kraft", ""},
		{"kraft,kraf", "", `"kraf"`},
		{"", "", `""`},
	} {
		got, err := choose(sections, c.list)
		if c.wantErr != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantErr) || !strings.Contains(err.Error(), names(sections)) {
				t.Errorf("%q: got error %v, want one that says %s and names all", c.list, err, c.wantErr)
			}
			continue
		}
		if err != nil || names(got) != c.want {
			t.Errorf("%q: got %s, error %v, want %s", c.list, names(got), err, c.want)
		}
	}
}
