package siblings

import (
	"math"
	"net"
	"os"
	"slices"
	"testing"
)

func TestQuery(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	join := func(engine int, name string) *Member[string, string] {
		m, err := Join(engine, "s", func(query string) string { return query + name })
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		return m
	}
	orphan := join(math.MaxInt32, "of an engine that has exited")
	self, killed := join(os.Getpid(), "itself"), join(os.Getpid(), "killed").listener.(*net.UnixListener)
	join(os.Getpid(), "sibling")
	join(os.Getppid(), "of another engine")
	killed.SetUnlinkOnClose(false)
	_ = killed.Close()
	if got, err := self.Query(t.Context(), "from "); err != nil || !slices.Equal(got, []string{"from sibling"}) {
		t.Errorf("got %q, %v; want only the response of the running sibling", got, err)
	}
	if _, err := os.Stat(orphan.dir); err == nil {
		t.Error("the directory of an engine that has exited remains")
	}
}
