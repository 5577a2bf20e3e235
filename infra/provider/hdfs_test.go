package provider

import (
	"slices"
	"testing"

	"weir/provision/hdfs"
)

// The data may still be in the directories of the last change, or of an earlier change that did not finish.
func TestHdfs_TracksFormerDataDirs(t *testing.T) {
	on := func(dirs ...string) *HdfsArgs {
		m := HdfsServer{Machine: "m1", Address: "10.0.0.1"}
		return &HdfsArgs{Cluster: "test", NameNode: m, DataNodes: []HdfsServer{m}, DataDirs: dirs}
	}
	g, err := newHdfs(&Env{}).Guard(t.Context(), on("/disk3"), []*HdfsArgs{on("/disk2"), on()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	f := g.Guard.(hdfs.FileSystem)
	if got, want := f.PreviousDataDirs, []string{"/disk2", "/var/lib/weir/hdfs"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
