package workerplugin_test

import (
	"archive/zip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/workerplugin"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/release"
	"weir/testenv/child"
	"weir/testenv/golden"
)

func TestPlugin_Compiles_WithJVM(t *testing.T) {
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
	p := workerplugin.Plugin{Home: workerRelease(t, version), KafkaVersion: version, Layout: layout.Layout{ConfigDir: t.TempDir(), TempDir: t.TempDir()}}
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
	file := filepath.Join(p.Path(), "weir", "weir.jar")
	checkEndpoint(t, p.Home+"/libs/*:"+file)
	jar, err := zip.OpenReader(file)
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

// checkEndpoint compares the endpoint's samples for MBeans with the names that Debezium and the mirrors use.
func checkEndpoint(t *testing.T, classPath string) {
	classes := t.TempDir()
	java := func(args ...string) string {
		args = append([]string{"-XX:TieredStopAtLevel=1", "-cp", classPath + ":" + classes}, args...)
		out, err := exec.CommandContext(t.Context(), child.Program(t, "java"), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
		return string(out)
	}
	java("com.sun.tools.javac.Main", "-proc:none", "-d", classes, "testdata/EndpointCheck.java")
	golden.Compare(t, "samples", java("weir.EndpointCheck"))
}
