package zookeeper

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"os"
	"os/exec"
	"strings"
	"testing"

	"weir/provision/remote"
)

// localShell runs scripts on this host, with a systemctl that reports a running member of the release in dir.
type localShell struct{ dir string }

func (localShell) Machine() string { return "local" }

func (l localShell) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	properties := fmt.Sprintf("User=%d\nMainPID=1\nActiveState=active\nExecStart={ path=%s/bin/start ; argv[]=zookeeper-server-start.sh %[2]s/zookeeper.properties ; pid=1 }", os.Getuid(), l.dir)
	out, err := exec.CommandContext(ctx, "sh", "-c", "systemctl() { echo "+remote.Quote(properties)+"; }\n"+s.Text).Output()
	return remote.Result{Stdout: out}, err
}

// txnLog returns a log with a header of 16 bytes, and 45 bytes for each transaction.
func txnLog(first, last uint64) []byte {
	log := append([]byte("ZKLG"), make([]byte, 12)...)
	for zxid := first; zxid <= last; zxid++ {
		txn := make([]byte, 32)
		binary.BigEndian.PutUint64(txn[12:], zxid)
		log = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(log, uint64(adler32.Checksum(txn))), uint32(len(txn)))
		log = append(append(log, txn...), 'B')
	}
	return log
}

func sealedSnapshot() []byte {
	data := []byte("ZKSN and the znodes")
	return append(binary.BigEndian.AppendUint64(data, uint64(adler32.Checksum(data))), "\x00\x00\x00\x01/"...)
}

func TestFiles_RealShell(t *testing.T) {
	const applied, inMemory = 0x300000006, 0x200000002
	files := map[string][]byte{
		"../myid": []byte("1\n"), currentEpoch: []byte("3"), acceptedEpoch: []byte("3"), "snapshot.0": sealedSnapshot(), "snapshot.100000012": sealedSnapshot(),
		"log.100000001": txnLog(0x100000001, 0x10000000f), "log.100000010": txnLog(0x100000010, 0x100000015), "log.200000001": txnLog(0x200000001, 0x200000003),
		"log.300000001": txnLog(0x300000001, 0x300000003), "log.300000004": txnLog(0x300000004, applied),
	}
	for name, c := range map[string]struct{ script, want string }{
		"preallocated logs":          {"truncate -s 64M log.*", ""},
		"purged":                     {"rm snapshot.0 log.100000001", ""},
		"unused files are empty":     {": >snapshot.0; : >log.100000001", ""},
		"snapshot in progress":       {"echo ZKSN >snapshot.300000006", ""},
		"transaction in progress":    {"tail -c 45 log.300000004 | head -c 20 >>log.300000004", ""},
		"older snapshot suffices":    {"rm snapshot.100000012", ""},
		"no epoch files":             {"rm *Epoch", ""},
		"no snapshot in 3.4":         {"rm snapshot.*; mkdir ../libs; : >../libs/zookeeper-3.4.6.jar", ""},
		"separate log directory":     {`mkdir -p ../l/version-2; mv log.* ../l/version-2; echo "dataLogDir=${PWD%/*}/l/" >../zookeeper.properties`, ""},
		"no snapshot":                {"rm snapshot.*", "snapshot.* is missing"},
		"no directory":               {"rm -r ../version-2", "snapshot.* is missing"},
		"truncated snapshot":         {"rm log.100000001; truncate -s -1 snapshot.100000012", "snapshot.100000012 is incomplete"},
		"corrupt snapshot":           {"echo x 1<>snapshot.100000012", "snapshot.100000012 has a wrong checksum"},
		"active log":                 {"rm log.300000004", "log.300000004 is missing, or log.300000001 was truncated"},
		"truncated log":              {"truncate -s -1 log.300000001", "log.300000003 is missing, or log.300000001 was truncated"},
		"log of a whole epoch":       {"rm log.200000001", "log.200000001 is missing, or log.100000010 was truncated"},
		"empty log":                  {": >log.100000010", "log.100000010 is empty"},
		"write after a truncation":   {": >log.300000004; truncate -s 1M log.300000004", "log.300000004 has an invalid header"},
		"corrupt transaction":        {"echo x | dd of=log.200000001 bs=1 seek=30 conv=notrunc", "log.200000001 has a wrong checksum"},
		"empty epoch":                {": >currentEpoch", "currentEpoch is empty"},
		"accepted epoch is too low":  {"echo 2 >acceptedEpoch", "acceptedEpoch contains 2 instead of at least 3"},
		"accepted epoch is required": {"echo 4 >currentEpoch; rm acceptedEpoch", "acceptedEpoch is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			data := dir + version2 + "/"
			if err := os.Mkdir(data, 0o700); err != nil {
				t.Fatal(err)
			}
			for name, content := range files {
				if err := os.WriteFile(data+name, content, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if out, err := exec.Command("sh", "-ec", "cd "+remote.Quote(data)+"; "+c.script).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			e := Ensemble{Runner: func(string) remote.Runner { return localShell{dir} }}
			e.Spec.Layout.DataDir, e.Spec.Layout.ConfigDir = dir, dir
			stored, err := e.readFiles(t.Context(), ProbeResult{})
			got := stored.damage(applied, []uint64{inMemory, applied + 1})
			if got.Data = strings.TrimPrefix(got.Data, data); got != (Damage{Data: c.want}) || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

// A plain member does not report its directories.
func TestFiles_ReadsCurrentDirectoryBeforeMove(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/zookeeper.properties", []byte("dataDir="+dir+"/\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := Ensemble{Runner: func(string) remote.Runner { return localShell{dir} }}
	e.Spec.Layout.DataDir, e.Spec.Layout.ConfigDir = dir+"/new", dir+"/new"
	if got, err := e.readFiles(t.Context(), ProbeResult{}); got.snapshotDir != dir+version2 || err != nil {
		t.Errorf("got the directory %q, %v; want %q", got.snapshotDir, err, dir+version2)
	}
}

func TestFiles_FailedArchiveIsAnError(t *testing.T) {
	const emptyGzip = "H4sIAAAAAAAAAwMAAAAAAAAAAAA="
	for _, archive := range []string{"", emptyGzip, emptyGzip[:16]} {
		if _, err := parseFiles("archive\t" + archive + "\n"); err == nil {
			t.Errorf("got no error for the archive %q, want one", archive)
		}
	}
}

func FuzzDataFiles(f *testing.F) {
	f.Add(txnLog(1, 3))
	f.Add(sealedSnapshot())
	f.Fuzz(func(t *testing.T, content []byte) {
		d := storedData{epochs: map[string]uint64{}}
		for _, name := range []string{"log.1", "snapshot.0", currentEpoch} {
			d.readFile(name, int64(len(content)), bytes.NewReader(content))
		}
		if next := d.last() + 1; uint32(next) != 0 && d.checkLogs(next, nil) == "" {
			t.Errorf("got no gap, want one at %x", next)
		}
	})
}
