package mount

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	const (
		root = "mounted\t20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
		data = "mounted\t21 20 8:16 / /data rw - xfs /dev/sdb rw\n"
		here = "resolved\t/data/kafka\t/data/kafka\n"

		wasOld         = "recorded\t/data/kafka\t/data\nrecorded-uuid\t/data\told\n"
		isNew          = "uuid\tnew\t8:10\t/dev/dm-0\n"
		oldAttached    = "uuid\told\t8:20\t/dev/sdc\n"
		empty          = "empty\t/data/kafka\t\n"
		withOtherFiles = "empty\t/data/kafka\t/data/photo\n"
		unrelated      = "/data is not the file system that had the data of /data/kafka (UUID old): "
	)
	recorded := func(name string) string { return "recorded\t/data/kafka\t" + name + "\n" }
	for _, c := range []struct{ name, output, mount, problem string }{
		{"not recorded yet", root + data + here, "/data", ""},
		{"on the root file system", root + here + recorded("/"), "/", ""},
		{"a new device at the same mount point", root + "mounted\t40 20 259:3 / /data rw - ext4 /dev/nvme1n1 rw\n" + here + recorded("/data") + "fstab\t/data\n", "/data", ""},
		{"unmounted", root + here + recorded("/data"), "/", "/data is not mounted, so /data/kafka is on /"},
		{"in fstab but never mounted", root + here + "fstab\t/data\n", "/", "/data is in /etc/fstab but is not mounted, so /data/kafka is on /"},
		{"fstab has other directories", root + here + "fstab\t/dat\nfstab\t/data/kafka2\nfstab\t/data/kafka/x\n", "/", ""},
		{"the inner of two disks is missing", root + data + here + "fstab\t/data\nfstab\t/data/kafka\n", "/data", "/data/kafka is in /etc/fstab but is not mounted, so the directory is on /data"},
		{"a disk is mounted over the data", root + data + here + recorded("/"), "/data", "/data/kafka is on the mount /data, but its data was on /"},
		{"a later mount hides the disk", root + "mounted\t19 20 8:32 / /data/kafka rw - xfs /dev/sdc rw\n" + data + here + recorded("/data/kafka"), "/data", "/data/kafka is not mounted, so the directory is on /data"},
		{"a link to a missing disk", root + "resolved\t/data/kafka\t/mnt/disk/kafka\n" + recorded("/mnt/disk"), "/", "/mnt/disk is not mounted, so /data/kafka is on /"},
		{"an automount without its disk", root + "mounted\t21 20 0:40 / /data rw - autofs systemd-1 rw\n" + here + recorded("/data"), "/", "/data is not mounted, so /data/kafka is on /"},
		{"an automount with its disk", root + "mounted\t21 20 0:40 / /data rw - autofs systemd-1 rw\nmounted\t22 21 8:16 / /data rw - xfs /dev/sdb rw\n" + here + recorded("/data"), "/data", ""},
		{"a bind mount", root + "mounted\t21 20 8:16 / /mnt/disk rw - xfs /dev/sdb rw\nmounted\t22 20 8:16 /k /data rw - xfs /dev/sdb rw\n" + here + recorded("/data[/k]") + "fstab\t/mnt/disk\n", "/data[/k]", ""},
		{"a bind mount whose source is unmounted", root + "mounted\t22 20 8:1 /mnt/disk/k /data rw - ext4 /dev/sda1 rw\n" + here + recorded("/data[/k]"), "/data[/mnt/disk/k]", "/data/kafka is on the mount /data[/mnt/disk/k], but its data was on /data[/k]"},
		{"a bind mount whose source is in fstab", root + "mounted\t22 20 8:1 /mnt/disk/k /data rw - ext4 /dev/sda1 rw\n" + here + "fstab\t/mnt/disk\n", "/data[/mnt/disk/k]", "/mnt/disk is in /etc/fstab but is not mounted, so /data/kafka is on /data[/mnt/disk/k]"},
		{"another snapshot of the root file system", "mounted\t20 1 0:30 /@/.snapshots/7/snapshot / rw - btrfs /dev/sda2 rw\n" + here + recorded("/"), "/", ""},
		{"a space in the mount point", root + "mounted\t21 20 8:16 / /my\\040disk rw - xfs /dev/sdb rw\nresolved\t/data/kafka\t/my disk/kafka\nfstab\t/my\\040disk\n" + recorded("/my disk"), "/my disk", ""},
		{"a mount unit that is not mounted", root + here + "unit\tdata.mount\t/data/\r\n", "/", "/data has the unit data.mount but is not mounted, so /data/kafka is on /"},
		{"a mounted unit", root + data + here + "unit\tdata.mount\t/data\n", "/data", ""},
		{"the same file system, wiped", root + data + here + wasOld + "uuid\told\t8:10\t/dev/sdb\n" + withOtherFiles, "/data", ""},
		{"the same btrfs file system, wiped", root + "mounted\t21 20 0:45 / /data rw - btrfs /dev/sdb rw\n" + here + wasOld + "uuid\told\t8:10\t/dev/sdb\n" + withOtherFiles, "/data", ""},
		{"an empty replacement", root + data + here + wasOld + isNew + empty, "/data", ""},
		{"a replacement with a copy of the data", root + data + here + wasOld + isNew + oldAttached, "/data", ""},
		{"an unrelated disk", root + data + here + wasOld + isNew + withOtherFiles, "/data", unrelated + "it has other files, such as /data/photo"},
		{"an empty disk beside the previous one", root + data + here + wasOld + isNew + oldAttached + empty, "/data", unrelated + "that one is still attached"},
		{"a cloned root file system", root + here + recorded("/") + "recorded-uuid\t/\told\nuuid\tnew\t8:1\t/dev/sda1\n" + withOtherFiles, "/", ""},
		{"control characters in the record", root + here + recorded("/\x1b[2J"), "/", "/? is not mounted, so /data/kafka is on /"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var lines []string
			for line := range strings.Lines(c.output) {
				lines = append(lines, Prefix+strings.TrimSuffix(line, "\n"))
			}
			dirs := Parse(lines)
			if len(dirs) != 1 || dirs[0].Mount != c.mount {
				t.Fatalf("got %+v, want one directory on %s", dirs, c.mount)
			}
			if d := dirs[0]; d.Misplaced() != (c.problem != "") || d.Misplaced() && d.Problem() != c.problem {
				t.Errorf("got misplaced %t with %q, want %q", d.Misplaced(), d.Problem(), c.problem)
			}
		})
	}
}

func TestScripts_RealShell(t *testing.T) {
	dir := t.TempDir()
	record := filepath.Join(dir, "record")
	run := func(script string) []Directory {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "sh", "-euc", strings.ReplaceAll(script, RecordFile, record)).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return Parse(strings.Split(string(out), "\n"))
	}
	link, odd := dir+"/link", dir+`/it's "$(odd)" \n`
	if err := os.Symlink("/proc/missing/kafka", link); err != nil {
		t.Fatal(err)
	}
	dirs := run(Script(odd, link))
	if len(dirs) != 2 || dirs[0].Path != odd || dirs[1].Mount != "/proc" || dirs[0].Recorded != "" {
		t.Fatalf("before recording: got %+v, want the odd directory, and the link on /proc", dirs)
	}
	run(RecordFunction() + RecordCommands(dirs) + RecordCommands([]Directory{{Path: link, Mount: "/disk", UUID: "1234"}}))
	if got := run(Script()); len(got) != 2 || got[0].Recorded != dirs[0].Mount || got[0].Moved() || got[1].Recorded != "/disk" || got[1].RecordedUUID != "1234" || !got[1].Moved() {
		t.Errorf("after recording: got %+v, want only the link to have moved", got)
	}
	run(RecordFunction() + RecordCommands([]Directory{{Path: odd}, {Path: link}}))
	if left, _ := filepath.Glob(record + "*"); len(left) > 0 {
		t.Errorf("after removing all entries: %q is left", left)
	}
}
