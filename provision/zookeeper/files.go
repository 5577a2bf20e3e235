package zookeeper

import (
	"context"
	_ "embed"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"weir/provision/machine/jvm"
	"weir/provision/machine/unit"
	"weir/provision/remote"
)

//go:embed files.sh
var filesScript string

// maxFilesOutput limits the compressed snapshot and logs of one member.
const maxFilesOutput = 256 << 20

// Damage describes a member's first damaged file of each kind, or has "" for a kind. The kinds have different repairs.
type Damage struct {
	// Installation is a file that an update restores, such as myid.
	Installation string
	// Owner is a data file that belongs to another user.
	Owner string
	// Data is a snapshot, transaction log or epoch file with which the member would crash, or lose transactions, at its next start.
	Data string
}

// confirmedBy returns the damage that a later scan has also found. The member creates, appends to and purges files at any time.
func (d Damage) confirmedBy(later Damage) Damage {
	same := func(a, b string) string {
		if a != b {
			return ""
		}
		return a
	}
	return Damage{same(d.Installation, later.Installation), same(d.Owner, later.Owner), same(d.Data, later.Data)}
}

// storedData is the result of reading the files that a member loads at startup.
type storedData struct {
	// found is the damage that single files show.
	found                     Damage
	java                      jvm.Runtime
	user, snapshotDir, logDir string
	// legacy is true for ZooKeeper 3.4, which starts without a snapshot (ZOOKEEPER-2325).
	legacy bool
	// snapshot is the name of the newest complete snapshot. incomplete is the name of a newer one, which a start skips.
	snapshot, incomplete string
	spans                []span
	// syncTimeout is syncLimit ticks.
	syncTimeout time.Duration
	// epochs holds the values of the epoch files, by name.
	epochs map[string]uint64
}

// readFiles returns the zero value if weir has not installed the member.
func (e Ensemble) readFiles(ctx context.Context, m ProbeResult) (storedData, error) {
	text := fmt.Sprintf("unit=%s config=%s data=%s snapshots=%s logs=%s\n", Unit, remote.Quote(e.Spec.ConfigFile()),
		remote.Quote(path.Clean(e.Spec.WithDefaults().Layout.DataDir)), remote.Quote(m.Status.snapshotDir), remote.Quote(m.Status.logDir))
	text += unit.FilesScript + jvm.RuntimeFunctions() + filesScript
	script := remote.Script{Step: "read ZooKeeper's files", Text: text, Root: true, Limit: maxFilesOutput}
	res, err := e.Runner(m.Member.Machine).Run(ctx, script)
	if err != nil {
		return storedData{}, err
	}
	return parseFiles(string(res.Stdout))
}

func parseFiles(output string) (d storedData, err error) {
	for line := range strings.Lines(output) {
		switch f := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); {
		case f[0] == "legacy":
			d.legacy = true
		case f[0] == "java":
			d.java = jvm.ParseRuntime(f[1:])
		case f[0] == "sync" && len(f) == 2:
			millis, _ := strconv.ParseUint(f[1], 10, 16) // at most a minute
			d.syncTimeout = time.Duration(millis) * time.Millisecond
		case f[0] == "user" && len(f) == 2:
			d.user = remote.Plain(f[1])
		case f[0] == "incomplete" && len(f) == 2:
			d.incomplete = remote.Plain(f[1])
		case f[0] == "directories" && len(f) == 3:
			d.snapshotDir, d.logDir = remote.Plain(f[1]), remote.Plain(f[2])
		case f[0] == "installation" && len(f) == 4 && d.found.Installation == "":
			d.found.Installation = remote.Plain(f[1] + "/" + f[2] + " " + f[3])
		case f[0] == "owner" && len(f) == 4 && d.found.Owner == "":
			d.found.Owner = remote.Plain(f[1] + "/" + f[2] + " " + f[3])
		case f[0] == "archive" && len(f) == 2:
			if err := d.readArchive(f[1]); err != nil {
				return d, fmt.Errorf("read the archive of %s: %w", d.snapshotDir, err)
			}
		}
	}
	return d, nil
}

// zxidOf returns the zxid in the name of a snapshot or log, or 0.
func zxidOf(name string) uint64 {
	_, hex, _ := strings.Cut(name, ".")
	hex, _, _ = strings.Cut(hex, ".")
	zxid, _ := strconv.ParseUint(hex, 16, 64)
	return zxid
}
