package hdfs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/machine/jvm"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
)

// store is a DataNode storage directory.
type store struct {
	storageDir
	// used is true if the machine's running DataNode uses the directory, and declared is true if it will after
	// its next start.
	used, declared bool
}

// stores returns the storage directories of all DataNodes.
func (f FileSystem) stores(ctx context.Context) ([]store, error) {
	all, errs := parallel.Try(f.DataNodes, func(d jvm.Node) ([]store, error) { return f.storesOf(ctx, d) })
	return slices.Concat(all...), errors.Join(errs...)
}

func (f FileSystem) storesOf(ctx context.Context, d jvm.Node) (all []store, err error) {
	used, err := f.activeDirs(ctx, d)
	if err != nil {
		return nil, err
	}
	dirs, err := f.storageDirsOf(ctx, d.Machine, used...)
	for _, dir := range dirs {
		if !dir.hasBlocks() {
			continue
		}
		i := slices.IndexFunc(all, func(s store) bool { return s.storage == dir.storage }) // the same directory may also be reached through a symlink
		if i < 0 {
			i, all = len(all), append(all, store{storageDir: dir})
		}
		all[i].used = all[i].used || slices.Contains(used, path.Dir(dir.path))
		all[i].declared = all[i].declared || f.declares(dir)
	}
	return all, err
}

// activeDirs returns the data directories that a DataNode is using, or nil if it is not running.
func (f FileSystem) activeDirs(ctx context.Context, d jvm.Node) (dirs []string, err error) {
	var result struct{ VolumeInfo string }
	at := address.WithPort(d.Address, DataNodeHTTPPort)
	if err := jmx(ctx, f.On(d.Machine), at, "Hadoop:service=DataNode,name=DataNodeInfo", &result); remote.Refused(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var volumes map[string]json.RawMessage
	if err := json.Unmarshal([]byte(result.VolumeInfo), &volumes); err != nil {
		return nil, fmt.Errorf("the DataNode on %s is still starting", d.Machine)
	}
	for volume := range volumes {
		dirs = append(dirs, path.Dir(path.Clean(volume)))
	}
	slices.Sort(dirs)
	return dirs, nil
}

// restartRestoresBlocks reports whether a restart would bring blocks back, because a DataNode selected by
// counts has a declared storage directory that it is not using.
func (f FileSystem) restartRestoresBlocks(ctx context.Context, counts func(machine string) bool) (bool, error) {
	all, err := f.stores(ctx)
	return slices.ContainsFunc(all, func(s store) bool { return counts(s.machine) && !s.used && s.declared }), err
}

// mayEmpty returns nil if a machine's DataNode keeps all of its directories, or if the blocks in the ones being
// removed are fully replicated elsewhere.
func (f FileSystem) mayEmpty(ctx context.Context, machine string) error {
	i := slices.IndexFunc(f.DataNodes, func(d jvm.Node) bool { return d.Machine == machine })
	if i < 0 {
		return nil
	}
	used, err := f.activeDirs(ctx, f.DataNodes[i])
	if err != nil || !slices.ContainsFunc(used, func(dir string) bool { return !slices.Contains(f.Layout.DataDirs(), dir) }) {
		return err
	}
	return f.checkReplicated(ctx, machine)
}

// blocksTimeout is the timeout for listing all blocks. A NameNode lists about 100,000 per second.
const blocksTimeout = 2 * time.Minute

var (
	// These patterns match fsck output: a file line, the line of a block that is not under construction, and
	// one replica of that block.
	fileLine  = regexp.MustCompile(`^(/.*) \d+ bytes, replicated: replication=(\d+), `)
	blockLine = regexp.MustCompile(` Live_repl=(\d+) `)
	blockCopy = regexp.MustCompile(`DatanodeInfoWithStorage\[[^,\]]*,([^,\]]+),`)
)

// maxFilesShown is the maximum number of files listed in a message.
const maxFilesShown = 10

// checkReplicated returns nil once every block has all of its possible replicas in directories that are in use.
// If machine is not empty, it also checks that no block's only replica is in a directory being removed from
// that machine. It uses fsck, because the NameNode keeps counting the replicas in a removed directory for up to
// 35 s after the DataNode restarts.
func (f FileSystem) checkReplicated(ctx context.Context, machine string) error {
	all, err := f.stores(ctx)
	if err != nil {
		return err
	}
	beingRemoved := func(s store) bool { return s.machine == machine && s.used && !s.declared }
	if machine != "" && !slices.ContainsFunc(all, beingRemoved) {
		return nil
	}
	used, stays := map[string]bool{}, map[string]bool{}
	for _, s := range all {
		used[s.storage], stays[s.storage] = s.used, s.used && !beingRemoved(s)
	}
	var file string
	var singles []string
	wanted, underReplicated, complete := 0, 0, false
	at := address.WithPort(f.NameNode.Address, NameNodeHTTPPort)
	list := "http://" + at + "/fsck?path=%2F&files=1&blocks=1&locations=1&openforwrite=1&ugi=" + url.QueryEscape(f.Layout.User)
	err = jvm.Lines(ctx, f.On(f.NameNode.Machine), blocksTimeout, list, func(line string) {
		if is := fileLine.FindStringSubmatch(line); is != nil {
			file = is[1]
			wanted, _ = strconv.Atoi(is[2])
			wanted = min(wanted, len(f.DataNodes))
		}
		complete = complete || strings.HasPrefix(line, "The filesystem under path '/' is ")
		block := blockLine.FindStringSubmatch(line)
		if block == nil {
			return
		}
		live, _ := strconv.Atoi(block[1])
		copies, safe := 0, false
		for _, on := range blockCopy.FindAllStringSubmatch(line, -1) {
			if used[on[1]] {
				copies++
			}
			safe = safe || stays[on[1]]
		}
		switch {
		case min(live, copies) < wanted:
			underReplicated++
		case !safe && !slices.Contains(singles, file) && len(singles) < maxFilesShown:
			singles = append(singles, file)
		}
	})
	switch {
	case err != nil:
		return err
	case !complete:
		return fmt.Errorf("the NameNode at %s returned an incomplete block list", at)
	case len(singles) > 0:
		return backoff.Permanent(fmt.Errorf("some files have their only replica in a directory on %s that was removed from hdfs.dataDirs; add a second replica "+
			"with `ops exec --machine %s -- env HADOOP_USER_NAME=%s %s/bin/hdfs dfs -setrep -w 2 %s`, then rerun `ops up`",
			machine, f.NameNode.Machine, f.Layout.User, f.Spec.Release.Link(), remote.Plain(remote.QuoteAll(singles...))))
	case underReplicated > 0:
		return fmt.Errorf("%s still to be re-replicated to the remaining data directories; if this times out, rerun `ops up`", phrase.Count(underReplicated, "block"))
	}
	return nil
}

// explainMissing adds a hint to err if blocks are missing even though all DataNodes have reported, and a
// directory that is no longer declared may hold them.
func (f FileSystem) explainMissing(ctx context.Context, v View, err error) error {
	unreported := func(d jvm.Node) bool { return !v.DataNodes[d.Address].Live() || v.DataNodes[d.Address].Blocks == 0 }
	if err == nil || !v.incomplete() || !f.dropped() || slices.ContainsFunc(f.DataNodes, unreported) {
		return err
	}
	all, unknown := f.stores(ctx)
	i := slices.IndexFunc(all, func(s store) bool { return !s.used && !s.declared })
	if unknown != nil || i < 0 {
		return err
	}
	return fmt.Errorf("%w; if this persists, the missing blocks are on machine %s in %s, so add %s back to hdfs.dataDirs and run `ops up`",
		err, all[i].machine, all[i].path, path.Dir(all[i].path))
}

// dropped reports whether a previously declared data directory has been removed.
func (f FileSystem) dropped() bool {
	return slices.ContainsFunc(f.PreviousDataDirs, func(dir string) bool { return !slices.Contains(f.Layout.DataDirs(), dir) })
}
