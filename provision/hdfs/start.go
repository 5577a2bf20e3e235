package hdfs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// MayStart returns an error if the servers' directories belong to different file systems, or if starting would
// abandon data in previously used directories. DataNodes cannot use their blocks with a newly formatted
// NameNode.
func (f FileSystem) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	var existing []string
	for _, s := range f.servers() {
		if !slices.Contains(starts, rollout.Start{Machine: s.Machine, New: true}) {
			existing = append(existing, s.Machine)
		}
	}
	dirs, err := f.storageDirs(ctx, existing)
	if err != nil {
		return nil, &rollout.QueryError{Err: err}
	}
	if len(f.nameNodeIDs(dirs)) == 0 {
		left, err := f.leavingDirs(ctx)
		if err != nil {
			return nil, &rollout.QueryError{Err: err}
		}
		dirs = append(dirs, left...)
	}
	if err := f.mayDrop(dirs, starts); err != nil {
		return nil, err
	}
	return nil, f.checkConsistent(dirs)
}

// leavingDirs returns the storage directories of departing machines. It skips unreachable machines, from which
// nothing is removed.
func (f FileSystem) leavingDirs(ctx context.Context) (all []storageDir, err error) {
	for _, s := range f.Leaving {
		dirs, err := f.storageDirsOf(ctx, s.Machine)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); err != nil && !unreachable {
			return nil, err
		}
		all = append(all, dirs...)
	}
	return all, nil
}

// nameNodeIDs returns the cluster IDs of the file systems in the NameNode's declared directories.
func (f FileSystem) nameNodeIDs(dirs []storageDir) (ids []string) {
	for _, d := range dirs {
		if d.machine == f.NameNode.Machine && !d.hasBlocks() && f.declares(d) && !slices.Contains(ids, d.id) {
			ids = append(ids, d.id)
		}
	}
	return ids
}

// checkConsistent checks that all declared directories belong to the NameNode's file system. The NameNode may
// be unformatted only if no machine has a file system.
func (f FileSystem) checkConsistent(dirs []storageDir) error {
	known := f.nameNodeIDs(dirs)
	if len(known) == 0 {
		return f.checkUnformattedNameNode(dirs)
	}
	for _, d := range dirs {
		if d.hasBlocks() && f.declares(d) && !slices.Contains(known, d.id) {
			return hint.Wrap(fmt.Errorf("machine %s: the blocks in %s belong to HDFS cluster %s, but the NameNode on %s has cluster id %s", d.machine, d.path, d.id, f.NameNode.Machine, strings.Join(known, ", ")),
				"mount the correct disk, or move that directory aside")
		}
	}
	return nil
}

// checkUnformattedNameNode returns an error, with a suggested fix, if the NameNode has no file system but
// another directory does.
func (f FileSystem) checkUnformattedNameNode(dirs []storageDir) error {
	var holders, blocks []string
	for _, d := range dirs {
		switch {
		case d.hasBlocks():
			holders, blocks = append(holders, d.machine), append(blocks, d.path)
		case d.machine == f.NameNode.Machine:
			return hint.Wrap(fmt.Errorf("machine %s: the NameNode metadata is in %s, but %s was removed from hdfs.dataDirs", d.machine, d.path, path.Dir(d.path)),
				"add it back and run `ops up` once, so that the NameNode copies its metadata to the other directories")
		default:
			return hint.Wrap(fmt.Errorf("machine %s has no NameNode metadata; the existing metadata is on %s", f.NameNode.Machine, d.machine),
				"set hdfs.nameNode back to %s, or stop HDFS and copy %s from that machine first", d.machine, d.path)
		}
	}
	if len(holders) == 0 {
		return nil
	}
	slices.Sort(blocks)
	return hint.Wrap(fmt.Errorf("machine %s: the NameNode metadata in %s is missing; formatting it would orphan the blocks on %s", f.NameNode.Machine, strings.Join(f.below(nameDir), ","), strings.Join(slices.Compact(holders), ", ")),
		"remount the disk, or restore the checkpoint in %s on %s, which is up to about 10 minutes old (docs/spark.md#hdfs-maintenance-and-recovery); "+
			"only if the data is no longer needed, remove %s on %s and retry", f.Layout.DataDir+checkpointDir, f.secondary().Machine, strings.Join(slices.Compact(blocks), ","), strings.Join(slices.Compact(holders), ", "))
}

// mayDrop returns an error if the directories being removed may hold all replicas of a block. Running DataNodes
// restart one at a time while the others re-replicate, but stopped DataNodes all start together.
func (f FileSystem) mayDrop(dirs []storageDir, starts []rollout.Start) error {
	known := f.nameNodeIDs(dirs)
	dropped := slices.DeleteFunc(slices.Clone(dirs), func(d storageDir) bool {
		return !d.hasBlocks() || f.declares(d) || len(known) > 0 && !slices.Contains(known, d.id)
	})
	stopped := 0
	for _, s := range starts {
		if !s.Runs && slices.ContainsFunc(dropped, func(d storageDir) bool { return d.machine == s.Machine }) {
			stopped++
		}
	}
	if len(dropped) == 0 || max(1, stopped) < f.Replication {
		return nil
	}
	d := dropped[0]
	return hint.Wrap(fmt.Errorf("machine %s: %s may hold the last replicas of some blocks, but %s was removed from hdfs.dataDirs", d.machine, d.path, path.Dir(d.path)),
		"add it back, or stop HDFS and move its contents to another data directory")
}

// Prepare formats the NameNode's directories before its first start. If it already has a file system, Prepare
// creates any missing directories instead.
func (f FileSystem) Prepare(ctx context.Context, machines []string) error {
	if !slices.Contains(machines, f.NameNode.Machine) {
		return nil
	}
	dirs, err := f.storageDirs(ctx, []string{f.NameNode.Machine})
	if err != nil {
		return err
	}
	if len(f.nameNodeIDs(dirs)) > 0 {
		return f.makeNameDirs(ctx)
	}
	// Pass the settings as flags, because the configuration is not written yet. Hadoop refuses to format an
	// existing file system.
	return f.hdfs(ctx, "format the file system", "namenode",
		"-D", "fs.defaultFS="+f.URI(), "-D", "dfs.namenode.name.dir="+f.dirs(nameDir), "-format", "-nonInteractive")
}

// nameDirsScript creates missing directories as the HDFS user.
const nameDirsScript = `for dir in %s; do
  [ -d "$dir" ] || setpriv --reuid=%[2]s --regid=%[2]s --init-groups -- mkdir -- "$dir" || exit 1
done
`

// makeNameDirs prepares the NameNode for an added or replaced disk. The NameNode populates an empty directory,
// but fails to start if the directory is missing.
func (f FileSystem) makeNameDirs(ctx context.Context) error {
	text := fmt.Sprintf(nameDirsScript, remote.QuoteAll(f.below(nameDir)...), remote.Quote(f.Layout.User))
	_, err := f.On(f.NameNode.Machine).Run(ctx, remote.Script{Step: "create the NameNode directories", Text: text, Root: true})
	return err
}
