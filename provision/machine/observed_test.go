package machine

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// manifestDirRunner runs scripts on the local host, with ManifestDir replaced by a test directory.
type manifestDirRunner struct{ manifests string }

func (manifestDirRunner) Machine() string { return "m" }

func (e manifestDirRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	s.Text = strings.ReplaceAll(s.Text, ManifestDir, e.manifests)
	return localRunner{}.Run(ctx, s)
}

func TestReadWritten_ReturnsManagedFiles(t *testing.T) {
	dir := t.TempDir()
	want := map[string]string{
		filepath.Join(dir, "a.properties"): "x=1\n", filepath.Join(dir, "empty"): "", filepath.Join(dir, "it's $(odd)"): "ä\n\n",
	}
	m := Manifest{Cluster: "prod", Component: "kafka", Machine: "db-1", Files: append(slices.Sorted(maps.Keys(want)), filepath.Join(dir, "gone"))}
	files := map[string]string{filepath.Join(dir, "kafka.json"): m.encode(), filepath.Join(dir, "host.json"): strings.Replace(m.encode(), "prod", "other", 1)}
	for path, text := range want {
		files[path] = text
	}
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := ReadWritten(t.Context(), manifestDirRunner{dir})
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(got.Texts, want) {
		t.Errorf("got %q, want %q", got.Texts, want)
	}
	if got.Manifests["kafka"].Machine != "db-1" || len(got.Manifests) != 1 || got.Damaged["host"].Reason == "" || got.Facts.Architecture == "" {
		t.Errorf("got %+v, want one sound manifest and a damaged one", got)
	}
}

func TestReadWritten_EmptyMachineTakesOneRoundTrip(t *testing.T) {
	r := remotetest.New("m").On(remotetest.Step("observe"), remotetest.Stdout("@facts\narch\tx86_64\n@manifests\n@end\n"))
	got, err := ReadWritten(t.Context(), r)
	if err != nil || len(got.Manifests)+len(got.Texts) > 0 || len(r.Scripts()) != 1 {
		t.Errorf("got %+v (%v) in %d questions, want nothing in one", got, err, len(r.Scripts()))
	}
}
