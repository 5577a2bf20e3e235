//go:build soak

package mount

import (
	"os/exec"
	"strings"
	"testing"
)

// Real ext4 file systems on loop devices replace each other at /mnt/data. The script runs in its own mount namespace, in which
// it creates udev's links, a record and mount units without touching the host's.
const disksScript = `set -eu
cd "$1"
mount -t tmpfs none /mnt
mkdir /mnt/data /mnt/by-uuid /mnt/units
attach() {
  truncate -s 16M "$1" && mkfs.ext4 -q -U "$2" "$1"
  mkdir "/mnt/$1" && mount -o loop "$1" "/mnt/$1"
  ln -s "$(findmnt -n -o SOURCE "/mnt/$1")" "/mnt/by-uuid/$2"
}
attach old 11111111-1111-1111-1111-111111111111
attach new 22222222-2222-2222-2222-222222222222
mkdir /mnt/old/kafka && touch /mnt/old/kafka/meta.properties
detach_old() { rm /mnt/by-uuid/1*; }
use() { mount --bind "/mnt/$1" /mnt/data; }
`

func TestDisks_RealFileSystems_Soak(t *testing.T) {
	const dir, old = "/mnt/data/kafka", "11111111-1111-1111-1111-111111111111"
	private := strings.NewReplacer(RecordFile, "/mnt/record", "/dev/disk/by-uuid", "/mnt/by-uuid", "/etc/systemd/system", "/mnt/units")
	for _, c := range []struct {
		name, dir, commands, problem string
		unrecorded                   bool
	}{
		{"the same disk", dir, "use old", "", false},
		{"the same disk, wiped", dir, "use old; rm -r " + dir + "; touch /mnt/data/photo", "", false},
		{"an empty replacement", dir, "use new; detach_old; mkdir " + dir + "; touch " + dir + "/.lock /mnt/data/lost+found/1", "", true},
		{"a copy", dir, "use new; cp -r /mnt/old/kafka /mnt/data", "", true},
		{"the previous disk is attached", dir, "use new", "that one is still attached", false},
		{"an unrelated disk", dir, "use new; detach_old; touch /mnt/data/photo", "such as /mnt/data/photo", false},
		{"an unrelated disk at the directory", "/mnt/data", "use new; detach_old; touch /mnt/data/photo", "such as /mnt/data/photo", false},
		{"a copy at the directory", "/mnt/data", "use new; touch /mnt/data/meta.properties; chown 1 /mnt/data", "", true},
		{"an unmounted unit", dir, `printf '[Mount]\r\n Where = /mnt/data\r\n' >/mnt/units/mnt-data.mount`, "has the unit mnt-data.mount", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			record := RecordFunction() + RecordCommands([]Directory{{Path: c.dir, Mount: "/mnt/data", UUID: old}})
			script := disksScript + private.Replace(record+"\n"+c.commands+"\n"+Script(c.dir))
			out, err := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "-c", script, "sh", t.TempDir()).CombinedOutput()
			if err != nil {
				t.Fatalf("%v; the test needs root and loop devices\n%s", err, out)
			}
			dirs := Parse(strings.Split(string(out), "\n"))
			if len(dirs) != 1 {
				t.Fatalf("got %+v, want one directory", dirs)
			}
			if d := dirs[0]; d.Misplaced() != (c.problem != "") || d.Misplaced() && !strings.Contains(d.Problem(), c.problem) || d.Unrecorded() != c.unrecorded {
				t.Errorf("got %+v, want problem %q and unrecorded %t", d, c.problem, c.unrecorded)
			}
		})
	}
}
