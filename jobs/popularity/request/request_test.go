package request

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRequest_PendingUntilDone(t *testing.T) {
	dir := t.TempDir()
	if Pending(dir, Rebuild) || Done(dir, Rebuild) != nil {
		t.Error("where nobody asked, there is a request, or none to take away is an error")
	}
	for _, name := range []string{"rebuild", Rebuild} { // "rebuild" is an unrelated user file
		if Pending(dir, Rebuild) {
			t.Error("another file is taken for a request")
		}
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if !Pending(dir, Rebuild) {
		t.Error("a request is not seen")
	}
	if err := Done(dir, Rebuild); err != nil || Pending(dir, Rebuild) {
		t.Errorf("got %v, and the request is there still", err)
	}
	if !Pending(dir, "rebuild") {
		t.Error("a file of somebody's own is gone")
	}
}
