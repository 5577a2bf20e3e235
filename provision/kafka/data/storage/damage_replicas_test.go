package storage

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// scanCase changes the files of [runningNode] with a script. want has the kind, file and problem of each finding.
type scanCase struct{ script, want string }

func (c scanCase) check(t *testing.T, dir string, disk Disk) {
	t.Helper()
	shellIn(t, dir, c.script)
	found, err := disk.Scan(t.Context())
	var all []string
	for _, f := range found.Damage {
		all = append(all, fmt.Sprint(f.Kind, " ", strings.TrimPrefix(f.File(), dir+"/"), " ", f.Problem))
	}
	want := strings.ReplaceAll(c.want, "$M", metadataLog)
	if got := strings.Join(all, "; "); got != want || err != nil {
		t.Errorf("after %q: got %q, %v; want %q", c.script, got, err, want)
	}
}

// withMounts gives a node the second log directory data2. Like the mounts of a unit, it hides the names of open files
// in the directory outside. A real mount needs CAP_SYS_ADMIN, so only the soak tests have one.
func withMounts(t *testing.T, dir string) Disk {
	disk := runningNode(t, dir)
	shellIn(t, dir, "mkdir outside data2; cp data/meta.properties data2; : >data2/cleaner-offset-checkpoint")
	shell := disk.Machine.(shellWithNode)
	shell.fakes = `find() { command find "$@" | sed 's|^[0-9].*/outside/.*|escaped|'; }; `
	disk.Machine = shell
	disk.ExtraDirs = []string{dir + "/data2"}
	return disk
}

// listInSecond lists a partition 0 in the high watermarks of data2, which were last written some time ago.
func listInSecond(topic, age string) string {
	const file = "data2/replication-offset-checkpoint"
	return fmt.Sprintf(`printf '0\n1\n%s 0 5\n' >%s; touch -d '-%s' %[2]s; `, topic, file, age)
}

func TestScan_FindsReplicasOutsideLogDirectory(t *testing.T) {
	for name, c := range map[string]scanCase{
		"replica":        {"mv data/t-0 outside", "log data/t-0 is missing"},
		"then deleted":   {"mv data/t-0 outside; rm -r outside/t-0", "log data/t-0 is missing"},
		"then recreated": {"mv data/t-0 outside; mkdir data/t-0", "log data/t-0 has lost its segments"},
		"then copied":    {"mv data/t-0 outside; cp -r outside/t-0 data", "log data/t-0 has lost its segments"},
		"then put back":  {"mv data/t-0 outside; mv outside/t-0 data", ""},
		"one segment":    {"mkdir outside/x; mv data/t-0/0.log outside/x", "log data/t-0/0.log is missing"},
		"metadata log":   {"mv data/$M outside", "nolog data/$M has no segment"},
		"listed by its former directory": {
			listInSecond("t", "10 seconds") + "mv data/t-0 outside", "log data/t-0 is missing",
		},
		"beside a deleted topic": {
			listInSecond("old", "1 hour") + "mv data/t-0 outside", "log data/t-0 is missing",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			c.check(t, dir, withMounts(t, dir))
		})
	}
}

func TestScan_IgnoresReplicasThatKafkaChanges(t *testing.T) {
	const justCreated = `printf '0\n0\n' >data/replication-offset-checkpoint; touch data/t-0; `
	for name, script := range map[string]string{
		"created":                        justCreated,
		"created, but not open yet":      "mkdir data/u-0; " + listInSecond("u", "0 seconds"),
		"created after the last deleted": justCreated + listInSecond("old", "10 seconds"),
		"deleted":                        "mv data/t-0 data/t-0.1f-delete",
		"deleted, but still listed":      listInSecond("old", "0 seconds"),
		"moving to another directory":    "cp -r data/t-0 data2/t-0.1f-future",
		"moved to another directory":     "mv data/t-0 data2; mkdir data/t-0.1f-delete; " + listInSecond("t", "0 days"),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			scanCase{script: script}.check(t, dir, withMounts(t, dir))
		})
	}
}

func TestScan_IgnoresOnlyRemovedDirectories(t *testing.T) {
	const inRemoved = "mv data/t-0 data2; "
	for name, c := range map[string]scanCase{
		"replica in the removed one":  {inRemoved, ""},
		"damage in the removed one":   {inRemoved + "rm data2/t-0/0.log; mkdir data2/backup", ""},
		"older copy in the other one": {inRemoved + "cp -r data2/t-0 data; truncate -s 9 data/t-0/5.log", ""},
		"damage in the other one":     {"rm -r data/t-0", "log data/t-0/0.log is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			disk := runningNode(t, dir)
			shellIn(t, dir, "mkdir data2; ln -s data2 link")
			disk.RemovedDirs = []string{dir + "/gone", dir + "/link"}
			c.check(t, dir, disk)
		})
	}
}

func TestScan_FindsFilesThatTheNodeCannotUse(t *testing.T) {
	const nobody, unusable = 65534, ", so the node cannot use it"
	uid := os.Getuid()
	if uid == 0 { // no mode restricts root
		uid = nobody
	}
	for name, c := range map[string]scanCase{
		"intact":        {"", ""},
		"replica":       {"chmod 555 data/t-0", "mode data/t-0 has the mode dr-xr-xr-x" + unusable},
		"log directory": {"chmod 555 data", "mode data has the mode dr-xr-xr-x" + unusable},
		"segment":       {"chmod 444 data/t-0/0.log", "mode data/t-0/0.log has the mode -r--r--r--" + unusable},
		"index":         {"chmod 400 data/$M/5.index", "mode data/$M/5.index has the mode -r--------" + unusable},
		"unreadable identity": {
			"chmod 200 data/meta.properties", "mode data/meta.properties has the mode --w-------" + unusable,
		},
		"files that are only read": {"chmod 444 data/meta.* data/*-checkpoint data/*/*checkpoint", ""},
		"deleted replica":          {"mkdir -m 555 data/u-0.1f-delete", ""},
		"offline log directory":    {"chmod 555 data2", ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			shellIn(t, dir, "mkdir data2")
			disk := runningNodeAs(t, dir, uid)
			disk.ExtraDirs = []string{dir + "/data2"}
			c.check(t, dir, disk)
			shellIn(t, dir, "chmod -R u+rwX .")
		})
	}
}
