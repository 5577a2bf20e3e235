package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/testenv/internal/distance"
)

// delayVariable names the round-trip time between every project and its machines.
const delayVariable = "WEIR_E2E_DELAY"

// defaultLink is the link of every new project. It is nil unless delayVariable is set.
var defaultLink *distance.Link

// withDefaultLink runs the tests with the link that delayVariable selects, and returns the exit code.
func withDefaultLink(runTests func() int) int {
	setting := os.Getenv(delayVariable)
	if setting == "" {
		return runTests()
	}
	roundTrip, err := time.ParseDuration(setting)
	if err != nil || roundTrip < 0 {
		fmt.Fprintf(os.Stderr, "%s is %q, want a round-trip time such as 100ms\n", delayVariable, setting)
		return 1
	}
	defaultLink, err = distance.Open(roundTrip)
	if err != nil {
		fmt.Fprintln(os.Stderr, "end-to-end tests cannot begin:", err)
		return 1
	}
	code := runTests()
	fmt.Printf("SSH connections with a round-trip time of %s: %v\n", roundTrip, defaultLink.Connections())
	if err := defaultLink.Close(); err != nil {
		fmt.Fprintln(os.Stderr, "end-to-end tests left a firewall behind:", err)
		return 1
	}
	return code
}

// atDistance returns the project behind a firewall that drops everything except SSH, which has the given round-trip
// time. The link is removed when the test ends. It needs root.
func (p project) atDistance(t *testing.T, roundTrip time.Duration) project {
	t.Helper()
	link, err := distance.Open(roundTrip)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := link.Close(); err != nil {
			t.Error(err)
		}
	})
	p.link = link
	return p
}

// programPath returns the entries of PATH with which a script finds the project's programs. Behind a link, ops is a
// wrapper, because testscript starts the processes itself.
func (p project) programPath(t *testing.T) string {
	t.Helper()
	bin := filepath.Join(p.dir, "bin")
	if p.link == nil {
		return bin
	}
	dir := t.TempDir()
	command := append(p.link.Prefix(), filepath.Join(bin, "ops"))
	wrapper := "#!/bin/sh\nexec " + remote.QuoteAll(command...) + ` "$@"` + "\n"
	if err := os.WriteFile(filepath.Join(dir, "ops"), []byte(wrapper), 0o755); err != nil {
		t.Fatal(err)
	}
	return dir + string(os.PathListSeparator) + bin
}
