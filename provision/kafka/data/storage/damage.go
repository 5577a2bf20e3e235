package storage

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/unit"
	"weir/provision/remote"
)

// DamageManual explains how to repair the files that [Disk.Damage] reports.
const DamageManual = "docs/troubleshooting.md#damaged-files"

var (
	//go:embed damage.sh
	damageScript string
	//go:embed damage.awk
	damageRules string

	// dataPath matches a log directory itself, and the names of Kafka's files in it.
	dataPath = regexp.MustCompile(`^(\.|\.lock|meta\.properties|[a-z-]+-checkpoint|[\w.-]+-\d+(/\w[\w.-]*)?)$`)
)

// ErrNoJournal accompanies a result of [Disk.Damage] that may omit corrupt segments, but is otherwise complete.
var ErrNoJournal = errors.New("journalctl failed, so the node's read errors are unknown")

// DamageKind classifies damage by its repair.
type DamageKind string

const (
	// BadInstallation is a unit, program, configuration file, key or directory without which the node cannot start.
	BadInstallation DamageKind = "installation"
	// BadOwner is a file in a log directory that belongs to another user.
	BadOwner DamageKind = "owner"
	// BadIdentity is the meta.properties of a log directory that has segments.
	BadIdentity DamageKind = "identity"
	// EmptyFile is a file that stops Kafka if it is empty, but not if it is missing.
	EmptyFile DamageKind = "empty"
	// BadCheckpoint is a malformed or deleted offset checkpoint of a log directory. Kafka accepts an empty one.
	BadCheckpoint DamageKind = "checkpoint"
	// BadLog is a file of a replica or of the metadata log, which then has to be replicated again.
	BadLog DamageKind = "log"
	// NoMetadataLog is the metadata log of a running node, if none of its segments remains.
	NoMetadataLog DamageKind = "nolog"
)

// DamagedFile is a file that would stop a node, or cost it records, at the next restart or election.
type DamagedFile struct {
	Kind DamageKind
	// Path is relative to Dir, which is a log directory unless the kind is BadInstallation.
	Dir, Path string
	// Problem completes a sentence about the file, such as "is missing". User runs the node.
	Problem, User string
}

// File returns the absolute path.
func (f DamagedFile) File() string { return path.Join(f.Dir, f.Path) }

// Log returns the first element of the path, which is the partition for a file of a replica.
func (f DamagedFile) Log() string {
	name, _, _ := strings.Cut(f.Path, "/")
	return name
}

// OfMetadata reports whether the file belongs to the metadata log.
func (f DamagedFile) OfMetadata() bool { return f.Log() == metadataLog }

// NeedsRebuild reports whether the file belongs to a replica that must be copied from another broker.
func (f DamagedFile) NeedsRebuild() bool {
	return f.Kind == BadLog && !f.OfMetadata() && partitionDir.MatchString(f.Log())
}

// Damage is a list of damaged files. It need not have more than one file of each log.
type Damage []DamagedFile

// With returns the files that satisfy a condition.
func (all Damage) With(condition func(DamagedFile) bool) Damage {
	return slices.DeleteFunc(slices.Clone(all), func(f DamagedFile) bool { return !condition(f) })
}

// String describes the first file, or returns "" for an empty list.
func (all Damage) String() string {
	if len(all) == 0 {
		return ""
	}
	text := all[0].File() + " " + all[0].Problem
	if slices.ContainsFunc(all, func(f DamagedFile) bool { return f.File() != all[0].File() }) {
		text += ", and more files are damaged"
	}
	return text
}

// Damage returns the node's damaged files. A running node serves deleted segments from its open files, so no request reveals them, and
// the evidence is gone once it stops. The result is based on names, sizes, owners, holes, small files and the node's latest errors, not on the records.
func (d Disk) Damage(ctx context.Context) (Damage, error) { return d.damage(ctx, "*") }

// MetadataDamage is like [Disk.Damage] for the metadata log.
func (d Disk) MetadataDamage(ctx context.Context) (Damage, error) {
	all, err := d.damage(ctx, metadataLog)
	return all.With(DamagedFile.OfMetadata), err
}

func (d Disk) damage(ctx context.Context, logs string) (all Damage, _ error) {
	text := d.dirArguments() + fmt.Sprintf("unit=%s config=%s logs=%s rules=%s\n",
		remote.Quote(cmp.Or(d.Unit, kafka.Unit)), remote.Quote(d.Config), remote.Quote(logs), remote.Quote(damageRules)) + unit.FilesScript + damageScript
	res, err := d.Machine.Run(ctx, remote.Script{Step: "inspect the node's files", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	user := ""
	for line := range strings.Lines(string(res.Stdout)) {
		switch f := strings.Split(strings.TrimSuffix(line, "\n"), "\t"); {
		case f[0] == "user" && len(f) == 2:
			user = remote.Plain(f[1])
		case f[0] == "nojournal":
			err = ErrNoJournal
		case len(f) < 4:
		case DamageKind(f[0]) == BadInstallation:
			all = append(all, DamagedFile{BadInstallation, remote.Plain(f[1]), remote.Plain(f[2]), remote.Plain(f[3]), user})
		case slices.Contains(d.Dirs(), f[1]) && dataPath.MatchString(f[2]): // a repair may delete the path
			all = append(all, DamagedFile{DamageKind(f[0]), f[1], f[2], remote.Plain(f[3]), user})
		}
	}
	return all, err
}
