package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/provision/remote"
)

// shellWithNode runs scripts on this host, with a systemctl that reports properties, and a journalctl that prints the file journal.
type shellWithNode struct{ properties, journal, fakes string }

func (shellWithNode) Machine() string { return "local" }

func (n shellWithNode) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	fakes := fmt.Sprintf("sleep() { :; }\nsystemctl() { echo %s; }\njournalctl() { cat %s; }\n", remote.Quote(n.properties), remote.Quote(n.journal))
	out, err := exec.CommandContext(ctx, "sh", "-c", fakes+n.fakes+s.Text).Output()
	return remote.Result{Stdout: out}, err
}

// runningNode creates the files of a node in dir, and starts a process that has its segments open as Kafka does.
func runningNode(t *testing.T, dir string) Disk { return runningNodeAs(t, dir, os.Getuid()) }

func runningNodeAs(t *testing.T, dir string, uid int) Disk {
	shellIn(t, dir, `mkdir -p etc data/t-0 data/$M
		printf 'process.roles=broker\nssl.keystore.location=%s/etc/key.pem\n' "$PWD" >etc/server.properties
		for f in unit journal etc/key.pem; do echo x >$f; done
		printf 'records\32\0\0\0\10\0\0\0\4\6\0\0\0\0' >data/$M/7-1.checkpoint
		printf '0\n2\nt 0 17\nt 1 23\n' >data/cleaner-offset-checkpoint
		printf '0\n1\nt 0 17\n' >data/replication-offset-checkpoint
		id=r94aUqn2S0K-nWJ2VJJt4g
		printf '#\ncluster.id=%s\nnode.id=1\nversion=1\ndirectory.id=%s\n' $id $id >data/meta.properties
		printf 'version: 0\ntopic_id: %s' $id >data/t-0/partition.metadata
		printf '0\n2\n1 0\n3 971\n' >data/t-0/leader-epoch-checkpoint
		printf '{"leaderId":1,"data_version":1}' >data/$M/quorum-state
		for f in t-0/0 t-0/5 $M/5; do for type in log index timeindex; do seq 30000 >data/$f.$type; done; done
		touch -d '-1 hour' data/t-0`)
	node := exec.CommandContext(t.Context(), "sleep", "1h")
	if uid != os.Getuid() {
		shellIn(t, dir, fmt.Sprintf("chown -R %d .", uid))
		node.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(uid)}}
	}
	segments, _ := filepath.Glob(dir + "/data/*/*.log")
	for _, name := range segments {
		f, err := os.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.Seek(0, io.SeekEnd); err != nil {
			t.Fatal(err)
		}
		node.ExtraFiles = append(node.ExtraFiles, f)
	}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() })
	properties := fmt.Sprintf("User=%d\nMainPID=%d\nActiveState=active\n", uid, node.Process.Pid)
	properties += fmt.Sprintf("FragmentPath=%s/unit\nExecStart=/kafka-server-start.sh %[1]s/etc/server.properties ;", dir)
	return BrokerDisk(shellWithNode{properties, dir + "/journal", ""}, dir+"/etc/server.properties", []string{dir + "/data"})
}

func shellIn(t *testing.T, dir, script string) {
	t.Helper()
	if out, err := exec.Command("sh", "-ec", "M="+metadataLog+"; cd "+remote.Quote(dir)+"\n"+script).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func TestDamage_FailedJournalctl(t *testing.T) {
	dir := t.TempDir()
	disk := runningNode(t, dir)
	shellIn(t, dir, "rm journal data/t-0/0.log")
	if found, err := disk.Scan(t.Context()); len(found.Damage) != 1 || !found.NoJournal || err != nil {
		t.Errorf("got %+v, %v; want the deleted segment and no journal", found, err)
	}
}

func TestScan_FailsIfAnyPartFails(t *testing.T) {
	disk := runningNode(t, t.TempDir())
	for _, program := range []string{"awk", "find", "sort"} {
		shell := disk.Machine.(shellWithNode)
		shell.fakes = program + "() { return 137; }; "
		if found, err := BrokerDisk(shell, disk.Config, disk.Dirs()).Scan(t.Context()); err == nil {
			t.Errorf("with a killed %s: got %+v, want an error", program, found)
		}
	}
}

func TestScan_FindsDirectoriesThroughUnit(t *testing.T) {
	dir := t.TempDir()
	disk := runningNode(t, dir)
	shellIn(t, dir, `rm data/t-0/0.log; { echo node.id=7; echo "log.dirs=$PWD/data"; } >>etc/server.properties`)
	if found, err := (Disk{Machine: disk.Machine}).Scan(t.Context()); len(found.Damage) != 1 || found.NodeID != 7 || !found.Running || !found.KRaft {
		t.Errorf("got %+v, %v; want the deleted segment of the running KRaft node 7", found, err)
	}
}

func TestDamage_RealShell(t *testing.T) {
	const failedRead = "org.apache.kafka.common.errors.CorruptRecordException: Found record size 0 smaller than minimum record overhead (14) in file $PWD/data/"
	for name, c := range map[string]struct{ script, want string }{
		"intact":                     {"", ""},
		"expired segment":            {"mv data/t-0/0.log data/t-0/0.log.deleted; rm data/t-0/0.*", ""},
		"deleted topic":              {"mv data/t-0 data/t-0.1f-delete; rm -r data/t-0.*", ""},
		"preallocated segment":       {"truncate -s 100M data/t-0/5.log data/t-0/9.log", ""},
		"linked replica":             {"mv data/t-0 .; ln -s ../t-0 data", ""},
		"deleted segment":            {"rm data/t-0/0.log", "log t-0/0.log is missing"},
		"replaced segment":           {"cp data/t-0/0.log .; mv 0.log data/t-0", "log t-0/0.log is missing"},
		"moved replica":              {"mv data/t-0 .", "log t-0/0.log is missing"},
		"renamed replica":            {"mv data/t-0 data/t-0.bak", "log t-0 was renamed to t-0.bak"},
		"renamed to a valid name":    {"mv data/t-0 data/old-t-0", "log t-0 was renamed to old-t-0"},
		"moved and renamed":          {"mv data/t-0 saved", "log t-0 is missing"},
		"renamed segment":            {"mv data/t-0/0.log data/t-0/0.log.1", "log t-0/0.log is missing"},
		"foreign directory":          {"mkdir 'data/my backup'", "foreign my backup is not a partition's directory, so Kafka would not start"},
		"copied replica":             {"cp -r data/t-0 data/t-0.bak", "foreign t-0.bak is not a partition's directory, so Kafka would not start"},
		"Kafka's own directories":    {"cd data; mkdir remote-log-index-cache a.b-1.1f-future a-1.1f-stray a-2.1f-delete", ""},
		"deleted offset index":       {"rm data/t-0/5.index", ""},
		"large partial checkpoint":   {"{ echo 0; echo 20000; seq -f 't %g 1' 19999; } >data/cleaner-offset-checkpoint", "checkpoint cleaner-offset-checkpoint is incomplete"},
		"shortened segment":          {"truncate -s -1 data/t-0/0.log", "log t-0/0.log was truncated"},
		"write after a truncation":   {": >data/t-0/5.log; truncate -s 100M data/t-0/5.log", "log t-0/5.log was truncated"},
		"active index":               {": >data/t-0/5.timeindex", "log t-0/5.timeindex is empty"},
		"topic id":                   {"rm data/t-0/partition.metadata", "log t-0/partition.metadata is missing"},
		"metadata log":               {"rm -r data/$M", "nolog $M has no segment"},
		"metadata snapshot":          {"rm data/$M/*.checkpoint", "log $M has no snapshot"},
		"quorum state":               {": >data/$M/quorum-state", "empty $M/quorum-state is empty"},
		"identity":                   {"rm data/meta.properties", "identity meta.properties is missing"},
		"identity from ZooKeeper":    {`printf 'version=0\r\nbroker.id = 1\r\n' >data/meta.properties`, ""},
		"partial identity":           {"truncate -s 20 data/meta.properties", "identity meta.properties is incomplete"},
		"partial directory id":       {"truncate -s -2 data/meta.properties", "identity meta.properties is incomplete"},
		"partial topic id":           {"truncate -s -1 data/t-0/partition.metadata", "log t-0/partition.metadata is incomplete"},
		"no leader epochs":           {`printf '0\n0\n' >data/t-0/leader-epoch-checkpoint`, ""},
		"partial leader epochs":      {"truncate -s -4 data/t-0/leader-epoch-checkpoint", "log t-0/leader-epoch-checkpoint is incomplete"},
		"partial quorum state":       {"truncate -s -1 data/$M/quorum-state", "log $M/quorum-state is incomplete"},
		"write after a partial cut":  {"truncate -s 100000 data/$M/5.log; truncate -s 200000 data/$M/5.log; echo x >>data/$M/5.log", "log $M/5.log was truncated"},
		"zeros in a record":          {"dd if=/dev/zero of=data/t-0/5.log bs=1k seek=1 count=100 conv=notrunc", ""},
		"partial snapshot":           {"truncate -s 10 data/$M/7-1.checkpoint", "log $M/7-1.checkpoint is incomplete"},
		"partial checkpoint":         {"truncate -s 11 data/cleaner-offset-checkpoint", "checkpoint cleaner-offset-checkpoint is incomplete"},
		"deleted checkpoint":         {"rm data/cleaner-*", "checkpoint cleaner-offset-checkpoint is missing"},
		"deleted high watermarks":    {"rm data/replication-*", "checkpoint replication-offset-checkpoint is missing"},
		"disabled cleaner":           {"rm data/cleaner-*; echo log.cleaner.enable=false >>etc/server.properties", ""},
		"empty checkpoint":           {": >data/cleaner-offset-checkpoint", ""},
		"partial drop-in":            {"mkdir unit.d; printf Exec >unit.d/weir-a.conf; printf x >unit.d/own.conf", "installation weir-a.conf ends in the middle of a line"},
		"partial configuration":      {"truncate -s 25 etc/server.properties", "installation server.properties ends in the middle of a line"},
		"failed read":                {`echo "` + failedRead + `t-0/5.log." >journal`, "log t-0/5.log is corrupt"},
		"failed read of an old file": {`echo "` + failedRead + `t-0/3.log." >journal`, ""},
		"error in a client id":       {`echo "INFO client ` + failedRead + `t-0/5.log." >journal`, ""},
		"unit":                       {": >unit", "installation unit is empty"},
		"key":                        {"rm etc/key.pem", "installation key.pem is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			disk := runningNode(t, dir)
			shellIn(t, dir, c.script)
			found, err := disk.Scan(t.Context())
			all, got := found.Damage, ""
			for _, f := range all {
				got += fmt.Sprint(f.Kind, " ", f.Path, " ", f.Problem)
			}
			if want := strings.ReplaceAll(c.want, "$M", metadataLog); got != want || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
			if got, err := disk.MetadataDamage(t.Context()); err != nil || !slices.Equal(got, all.With(DamagedFile.OfMetadata)) {
				t.Errorf("got %v, %v for the metadata log; want its files in %v", got, err, all)
			}
		})
	}
}

func TestRecreateDirectories_KeepsDeletedSegmentsFromExpiring(t *testing.T) {
	for name, damage := range map[string]string{"missing": "rm -r data/t-0", "empty": "rm data/t-0/*"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			disk := runningNode(t, dir)
			shellIn(t, dir, damage)
			before, err := disk.Scan(t.Context())
			if err := errors.Join(err, disk.RecreateDirectories(t.Context(), before.Damage)); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"0.timeindex", "5.timeindex"} {
				got, err := os.ReadFile(dir + "/data/t-0/" + name)
				if len(got) != 12 || int64(binary.BigEndian.Uint64(got)) < time.Now().UnixMilli() {
					t.Errorf("%s: got %x, %v; want one entry with a future timestamp", name, got, err)
				}
			}
			if got, err := disk.Scan(t.Context()); err != nil || !slices.Equal(got.Damage, before.Damage) {
				t.Errorf("got %v, %v; want %v as before", got.Damage, err, before.Damage)
			}
		})
	}
}

func TestScan_RequiresJavaOfNextKafkaVersion(t *testing.T) {
	for _, c := range []struct {
		installed, declared string
		wantDamage          bool
	}{
		{"4.4.0", "", true},
		{"3.9.2", "", false},
		{"3.9.2", "4.4.0", true},
		{"4.0.0", "3.9.2", false},
	} {
		dir := t.TempDir()
		disk := runningNode(t, dir)
		shellIn(t, dir, `install -D /bin/true jdk/bin/java; echo 'JAVA_VERSION="11.0.2"' >jdk/release
			install -D /dev/null kafka/libs/kafka_2.13-`+c.installed+".jar")
		shell := disk.Machine.(shellWithNode)
		shell.properties = strings.Replace(shell.properties, "/kafka-server", dir+"/kafka/bin/kafka-server", 1)
		shell.properties += "\nEnvironment=JAVA_HOME=" + dir + "/jdk"
		disk.Machine = shell
		disk.Version = c.declared
		want := ""
		if c.wantDamage {
			want = dir + "/jdk/bin/java is Java 11.0.2, but the next start requires Java 17 or newer"
		}
		if found, err := disk.Scan(t.Context()); found.Damage.String() != want || err != nil {
			t.Errorf("%+v: got %q, %v; want %q", c, found.Damage, err, want)
		}
	}
}
