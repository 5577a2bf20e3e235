package mirrorplugin_test

import (
	"archive/zip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirrorplugin"
	"weir/provision/kafka"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/release"
)

func TestPlugin_Compiles(t *testing.T) {
	if testing.Short() {
		t.Skip("runs Java with Kafka's jars")
	}
	for _, version := range []string{kafka.DefaultVersion, kafka.Newest} {
		t.Run(version, func(t *testing.T) { compile(t, version) })
	}
}

// workerRelease returns a directory with the release that workers of a Kafka version run.
func workerRelease(t *testing.T, version string) string {
	lock, err := release.Named("kafka", version)
	if err == nil {
		lock, err = connect.Release(lock, nil, t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	cache, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	store := release.Store{Dir: cache, Sources: release.DefaultSources()}
	dir, err := store.Link(t.Context(), lock)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func compile(t *testing.T, version string) {
	p := mirrorplugin.Plugin{Home: workerRelease(t, version), Layout: layout.Layout{ConfigDir: t.TempDir(), TempDir: t.TempDir()}}
	var state machine.State
	p.AddTo(&state)
	if err := os.Mkdir(state.Directories[0].Path, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, f := range state.Files {
		if err := os.WriteFile(f.Path, []byte(f.Content), f.Mode); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command(p.Command()[0], p.Command()[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	jar, err := zip.OpenReader(filepath.Join(p.Path(), "weir-mirror", "weir-mirror.jar"))
	if err != nil {
		t.Fatal(err)
	}
	defer jar.Close()
	for _, class := range []string{connector.TopicsClass, connector.GroupsClass} {
		if _, err := jar.Open(strings.ReplaceAll(class, ".", "/") + ".class"); err != nil {
			t.Error(err)
		}
	}
}
