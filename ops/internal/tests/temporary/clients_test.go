package temporary

import (
	"os"
	"testing"
)

func TestUncachedGoFlags_KeepsOtherFlags(t *testing.T) {
	t.Setenv("GOENV", t.TempDir()+"/env")
	if err := os.WriteFile(os.Getenv("GOENV"), []byte("GOFLAGS=-tags=saved\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for variable, want := range map[string]string{"": "-count=1 -tags=saved", "-count=3": "-count=1 -count=3"} {
		t.Setenv("GOFLAGS", variable)
		if got := uncachedGoFlags(t.Context()); got != want {
			t.Errorf("GOFLAGS=%s: got %q, want %q", variable, got, want)
		}
	}
}
