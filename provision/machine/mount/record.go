package mount

import (
	"context"
	_ "embed"

	"weir/provision/remote"
)

// RecordFile lists each data directory of a machine with its mount. It is not in /var/lib/weir, which may be on the missing
// disk, nor in /etc/weir, where an earlier version of weir would treat it as an unmanaged file. The UUID of each mount is in
// RecordFile.uuid, because an earlier version would take a third column for a part of the mount's name.
const RecordFile = "/etc/weir-mounts"

const recordVariable = "mount_record=" + RecordFile + "\n"

//go:embed record.sh
var recordFunction string

// RecordFunction returns the shell code that [RecordCommands] needs.
func RecordFunction() string { return recordVariable + recordFunction }

// RecordCommands returns one line of shell for each directory, which records its current mount. A directory without a mount is
// removed from the record. Each line starts with a newline.
func RecordCommands(dirs []Directory) (text string) {
	for _, d := range dirs {
		text += "\nrecord_mount " + remote.QuoteAll(d.Path, d.Mount)
		if d.UUID != "" {
			text += " " + remote.Quote(d.UUID)
		}
	}
	return text
}

// Record records the current mounts of the directories. The caller must hold the machine's lock.
func Record(ctx context.Context, r remote.Runner, dirs []Directory) error {
	_, err := r.Run(ctx, remote.Script{Step: "record the mounts", Text: "set -eu\n" + RecordFunction() + RecordCommands(dirs) + "\n", Root: true})
	return err
}
