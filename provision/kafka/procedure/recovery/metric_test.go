package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"weir/provision/remote/remotetest"
)

func TestWriteMetric_IsReadableByTheExporter(t *testing.T) {
	file, began := filepath.Join(t.TempDir(), "it's.prom"), time.Now().Unix()
	if err := writeMetric(t.Context(), remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m"})), file); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(file)
	var at int64
	if _, err := fmt.Sscanf(string(text), "weir_quorum_recovery_timestamp_seconds %d\n", &at); err != nil || at < began || at > time.Now().Unix() {
		t.Fatalf("got %q and %v, want the current time", text, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o644 {
		t.Errorf("got %v and %v, want the mode 0644", info, err)
	}
}
