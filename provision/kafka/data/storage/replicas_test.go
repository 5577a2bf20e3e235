package storage

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"

	"weir/provision/remote"
)

// shellWithUnit runs scripts on this host, with a systemctl that reports the given state.
type shellWithUnit string

func (shellWithUnit) Machine() string { return "local" }

func (state shellWithUnit) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	out, err := exec.CommandContext(ctx, "sh", "-c", "systemctl() { echo "+string(state)+"; }\n"+s.Text).Output()
	return remote.Result{Stdout: out}, err
}

func TestReplicas_RealShell(t *testing.T) {
	const leftover = "old-0.0123456789abcdef0123456789abcdef-delete"
	a, b := t.TempDir(), t.TempDir()
	for _, file := range []string{a + "/t-0/0.log", a + "/t-0/5.log", a + "/t-0/5.index", a + "/" + metadataLog + "/0.log", a + "/t-2.1-stray/0.log", b + "/" + leftover + "/0.log", b + "/t-1/0.log"} {
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, make([]byte, 10), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stopped, running := BrokerDisk(shellWithUnit("inactive"), "", []string{a, b}), BrokerDisk(shellWithUnit("activating"), "", []string{a, b})
	want := []Replica{{a, "t-0", 20, false}, {b, leftover, 10, true}, {b, "t-1", 10, false}}
	if running.DeleteReplicas(t.Context(), want) == nil || stopped.DeleteReplicas(t.Context(), []Replica{want[0], {Dir: a, Name: metadataLog}}) == nil {
		t.Error("the replicas of a running broker, or the metadata log, could be deleted")
	}
	if got, err := stopped.Replicas(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, %v; want %v", got, err, want)
	}
	if err := stopped.DeleteReplicas(t.Context(), want[:2]); err != nil {
		t.Fatal(err)
	}
	if got, err := stopped.Replicas(t.Context()); err != nil || !reflect.DeepEqual(got, want[2:]) {
		t.Errorf("after the deletion: got %v, %v; want %v", got, err, want[2:])
	}
	stopped.ExtraDirs = []string{b + "/not/created"}
	if got, err := stopped.FileSystems(t.Context()); err != nil || len(got) != 1 || len(got[0].Dirs) != 2 || got[0].Free <= 0 {
		t.Errorf("got file systems %+v, %v; want one with both directories", got, err)
	}
}

func TestReplicas_OmitUnallocatedBlocks(t *testing.T) {
	const maxBlock, preallocated = 2 << 20, 100 << 20
	dir := t.TempDir()
	segment := dir + "/t-0/0.log"
	if err := errors.Join(os.Mkdir(dir+"/t-0", 0o700), os.WriteFile(segment, []byte("record"), 0o600), os.Truncate(segment, preallocated)); err != nil {
		t.Fatal(err)
	}
	got, err := BrokerDisk(shellWithUnit("inactive"), "", []string{dir}).Replicas(t.Context())
	if err != nil || len(got) != 1 || got[0].Bytes > maxBlock {
		t.Errorf("got %v, %v; want one replica of at most %d bytes", got, err, maxBlock)
	}
}
