package storage

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/jvm"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// DamageManual explains how to repair the files that [Disk.Scan] reports.
const DamageManual = "docs/troubleshooting.md#damaged-files"

var (
	//go:embed damage.sh
	damageScript string
	//go:embed damage.awk
	damageRules string
	//go:embed recreate.sh
	recreateScript string

	// dataPath matches a log directory itself, and the names of Kafka's files in it.
	dataPath = regexp.MustCompile(`^(\.|\.lock|meta\.properties|[a-z-]+-checkpoint|[\w.-]+-\d+(/\w[\w.-]*)?)$`)
)

// DamageKind classifies damage by its repair.
type DamageKind string

const (
	// BadInstallation is a unit, program, configuration file, key or directory without which the node cannot start.
	BadInstallation DamageKind = "installation"
	// BadJava is a Java runtime with which the node cannot start. NoJava means that there is none on its PATH.
	BadJava DamageKind = "java"
	NoJava  DamageKind = "nojava"
	// BadOwner is a file in a log directory that belongs to another user.
	BadOwner DamageKind = "owner"
	// BadMode is a file in a log directory whose mode keeps its owner from using it.
	BadMode DamageKind = "mode"
	// ReadOnly is a file in a log directory that cannot be written despite its owner and mode.
	ReadOnly DamageKind = "readonly"
	// BadIdentity is the meta.properties of a log directory that has segments.
	BadIdentity DamageKind = "identity"
	// EmptyFile is a file that stops Kafka if it is empty, but not if it is missing.
	EmptyFile DamageKind = "empty"
	// BadCheckpoint is a malformed or deleted offset checkpoint of a log directory. Kafka accepts an empty one.
	BadCheckpoint DamageKind = "checkpoint"
	// BadLog is a file of a replica or of the metadata log, which then has to be replicated again.
	BadLog DamageKind = "log"
	// ForeignDirectory is a directory whose name Kafka rejects at startup (LocalLog.parseTopicPartitionName).
	ForeignDirectory DamageKind = "foreign"
	// NoMetadataLog is the metadata log of a running node, if none of its segments remains.
	NoMetadataLog DamageKind = "nolog"
)

// DamagedFile is a file that would stop a node, or cost it records, at the next restart or election.
type DamagedFile struct {
	Kind DamageKind
	// Path is relative to Dir, which is a log directory unless the file is Java or the kind is BadInstallation.
	Dir, Path string
	// Problem completes a sentence about the file, such as "is missing". User runs the node.
	Problem, User string
	// RenamedTo is the name in Dir under which a running broker has a missing replica open, if that is certain.
	RenamedTo string
	// JavaRemedy is the next step if the file is the Java runtime.
	JavaRemedy string
}

// IsJava reports whether the file is the Java runtime of the node's next start.
func (f DamagedFile) IsJava() bool { return f.Kind == BadJava || f.Kind == NoJava }

// File returns the absolute path.
func (f DamagedFile) File() string { return path.Join(f.Dir, f.Path) }

// Log returns the first element of the path, which is the partition for a file of a replica.
func (f DamagedFile) Log() string {
	name, _, _ := strings.Cut(f.Path, "/")
	return name
}

// OfMetadata reports whether the file belongs to the metadata log.
func (f DamagedFile) OfMetadata() bool { return f.Log() == metadataLog }

// OfReplica reports whether the file belongs to one partition.
func (f DamagedFile) OfReplica() bool {
	return f.Kind != BadInstallation && !f.OfMetadata() && partitionDir.MatchString(f.Log())
}

// NeedsRebuild reports whether the file belongs to a replica that must be copied from another broker.
func (f DamagedFile) NeedsRebuild() bool {
	return f.Kind == BadLog && f.OfReplica()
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

// Scan is the result of a scan that has run to its end.
type Scan struct {
	Damage Damage
	// NodeID and KRaft are from the node's properties. NodeID is -1 without them.
	NodeID         int32
	KRaft, Running bool
	// NoJournal is true if the node's read errors, which reveal corrupt segments, are unknown.
	NoJournal bool
	// Skipped describes the other parts that were not inspected.
	Skipped []string
}

// Scan inspects the node's files. Without Dir, it finds them through the unit. A running node serves deleted segments from its open files, so no request reveals them, and
// the evidence is gone once it stops. The result is based on names, sizes, owners, holes, small files and the node's latest errors, not on the records.
func (d Disk) Scan(ctx context.Context) (Scan, error) { return d.scan(ctx, "*") }

// MetadataDamage is like [Disk.Scan] for the metadata log.
func (d Disk) MetadataDamage(ctx context.Context) (Damage, error) {
	found, err := d.scan(ctx, metadataLog)
	return found.Damage.With(DamagedFile.OfMetadata), err
}

func (d Disk) scan(ctx context.Context, logs string) (Scan, error) {
	text := d.dirArguments() + fmt.Sprintf("unit=%s config=%s logs=%s rules=%s\n",
		remote.Quote(cmp.Or(d.Unit, kafka.Unit)), remote.Quote(d.Config), remote.Quote(logs), remote.Quote(damageRules))
	text += "removed=" + remote.Quote(strings.Join(d.RemovedDirs, " ")) + "\n"
	text += unit.FilesScript + jvm.RuntimeFunctions() + kafka.VersionFunctions + damageScript
	res, err := d.Machine.Run(ctx, remote.Script{Step: "inspect the node's files", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return Scan{}, err
	}
	lines, err := reply.Lines(res.Stdout, "end")
	if err != nil {
		return Scan{}, fmt.Errorf("machine %s: the scan did not run to its end: %w", d.Machine.Machine(), err)
	}
	return d.parseScan(lines), nil
}

// renamedTo precedes the new name in the problem of a renamed replica.
const renamedTo = "was renamed to "

func (d Disk) parseScan(lines []string) Scan {
	found, user := Scan{NodeID: -1}, ""
	var java jvm.Runtime
	installed := ""
	for _, line := range lines {
		switch f := strings.Split(line, "\t"); {
		case f[0] == "user" && len(f) == 2:
			user = remote.Plain(f[1])
		case f[0] == "node" && len(f) == 4:
			if id, err := strconv.ParseInt(f[1], 10, 32); err == nil {
				found.NodeID = int32(id)
			}
			found.Running, found.KRaft = f[2] != "0", f[3] != "0"
		case f[0] == "java":
			java = jvm.ParseRuntime(f[1:])
		case f[0] == "release" && len(f) == 2:
			installed = f[1]
		case f[0] == "nojournal":
			found.NoJournal = true
		case f[0] == "skipped" && len(f) > 1:
			found.Skipped = append(found.Skipped, remote.Plain(f[1]))
		case len(f) < 4:
		case DamageKind(f[0]) == BadInstallation || d.mayReport(DamageKind(f[0]), f[1], f[2]):
			file := DamagedFile{Kind: DamageKind(f[0]), Dir: remote.Plain(f[1]), Path: remote.Plain(f[2]), Problem: remote.Plain(f[3]), User: user}
			if name, renamed := strings.CutPrefix(file.Problem, renamedTo); renamed && isEntry(name) {
				file.RenamedTo = name
			}
			found.Damage = append(found.Damage, file)
		}
	}
	found.checkJava(java, cmp.Or(d.Version, installed))
	return found
}

// checkJava records a runtime that cannot start the given Kafka version.
func (s *Scan) checkJava(java jvm.Runtime, kafkaVersion string) {
	version, _ := kafka.LookUp(kafkaVersion) // an unknown version has the lowest requirement
	if java.Unknown() {
		s.Skipped = append(s.Skipped, "cannot determine the version of "+java.Program()+" for the node's next start")
	}
	problem := java.Problem(version.MinJava())
	if problem == "" {
		return
	}
	file := DamagedFile{Kind: BadJava, Problem: problem, JavaRemedy: java.Remedy(version.MinJava())}
	file.Dir, file.Path = path.Split(java.Program())
	if java.Absent() {
		file.Kind = NoJava
	}
	s.Damage = append(s.Damage, file)
}

// mayReport limits the paths that a machine can name, because a repair may delete them.
func (d Disk) mayReport(kind DamageKind, dir, file string) bool {
	return (d.Dir == "" || slices.Contains(d.Dirs(), dir)) && (dataPath.MatchString(file) || kind == ForeignDirectory && isEntry(file))
}

// isEntry reports whether a name is an entry of a directory, and can be part of a hint's command.
func isEntry(name string) bool {
	return strings.Trim(name, ".") != "" && !strings.ContainsAny(name, "/`")
}

// RecreateDirectories creates the missing directories of the files' replicas, without segments and as the broker's user.
func (d Disk) RecreateDirectories(ctx context.Context, files Damage) error {
	if len(files) == 0 {
		return nil
	}
	var dirs []string
	for _, f := range files {
		dirs = append(dirs, path.Join(f.Dir, f.Log()))
	}
	text := fmt.Sprintf("set -- %s\nunit=%s config=\n", remote.QuoteAll(dirs...), remote.Quote(cmp.Or(d.Unit, kafka.Unit))) + unit.FilesScript + recreateScript
	_, err := d.Machine.Run(ctx, remote.Script{Step: "recreate the replicas' directories", Text: text, Root: true})
	return err
}
