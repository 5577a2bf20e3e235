package main

import (
	"debug/buildinfo"
	"io/fs"
	"os"
	"runtime/debug"
	"slices"
	"testing"
	"testing/fstest"
)

func TestDescribe_ListsProgramsAndTheirLibraries(t *testing.T) {
	program, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	bom, err := describe("1.2.3", fstest.MapFS{
		"bin/ops":               {Data: program},
		"bin/weir":              {Data: []byte("ops"), Mode: fs.ModeSymlink},
		"lib/weir/jobs/job":     {Data: program},
		"lib/weir/jobs/job.jar": {Data: []byte("classes")},
		"share/doc/README.md":   {Data: []byte("text")},
	})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, c := range *bom.Components {
		names = append(names, c.Name)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "github.com/CycloneDX/cyclonedx-go" }) // not recorded in every test binary
	if want := []string{"bin/ops", "lib/weir/jobs/job", "lib/weir/jobs/job.jar", "stdlib"}; !slices.Equal(names, want) {
		t.Errorf("got components %q, want %q", names, want)
	}
}

func TestDescribe_RejectsIncompleteInstallations(t *testing.T) {
	for name, files := range map[string]fstest.MapFS{"no programs": {}, "unknown program": {"bin/tool": {Data: []byte("#!/bin/sh")}}} {
		if _, err := describe("1.2.3", files); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

func TestLibraries_FollowReplacements(t *testing.T) {
	var got []string
	for _, c := range libraries(&buildinfo.BuildInfo{GoVersion: "go1.26.8", Deps: []*debug.Module{
		{Path: "example.org/old", Version: "v2.0.0+incompatible"},
		{Path: "example.org/forked", Version: "v1.0.0", Replace: &debug.Module{Path: "example.org/fork", Version: "v1.0.1"}},
		{Path: "example.org/stubbed", Version: "v1.0.0", Replace: &debug.Module{Path: "./stub", Version: "(devel)"}},
	}}) {
		got = append(got, c.PackageURL)
	}
	want := []string{"pkg:golang/stdlib@1.26.8", "pkg:golang/example.org/old@v2.0.0%2Bincompatible", "pkg:golang/example.org/fork@v1.0.1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
