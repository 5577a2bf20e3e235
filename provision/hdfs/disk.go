package hdfs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
)

// storageDir is an HDFS storage directory: name for a NameNode, or data for a DataNode.
type storageDir struct {
	machine, path string
	// id is the file system's cluster ID. storage is the storage ID of a DataNode directory.
	id, storage string
}

func (d storageDir) hasBlocks() bool { return strings.HasSuffix(d.path, dataDir) }

// declares reports whether the directory is under a declared data directory.
func (s Spec) declares(d storageDir) bool {
	return slices.Contains(s.Layout.DataDirs(), path.Dir(d.path))
}

// maxDiskOutput limits the script's output, in bytes. It prints one line per directory.
const maxDiskOutput = 64 << 10

// diskScript prints the path and IDs of each formatted storage directory, followed by "end".
const diskScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
for dir in %s; do
  for kind in name data; do
    if [ -e "$dir/$kind/current/VERSION" ]; then
      echo "$dir/$kind" $(for id in clusterID storageID; do sed -n "s/^$id=//p" "$dir/$kind/current/VERSION" | head -c 100; done)
    fi
  done
done
echo end
`

// storageDirs returns the storage directories on the given machines, whether or not their servers are running.
func (f FileSystem) storageDirs(ctx context.Context, machines []string) ([]storageDir, error) {
	all, errs := parallel.Try(machines, func(name string) ([]storageDir, error) { return f.storageDirsOf(ctx, name) })
	return slices.Concat(all...), errors.Join(errs...)
}

// storageDirsOf returns a machine's storage directories under the current and former data directories, and
// under those in more.
func (f FileSystem) storageDirsOf(ctx context.Context, name string, more ...string) (found []storageDir, err error) {
	dirs := slices.Sorted(slices.Values(slices.Concat(f.Layout.DataDirs(), f.PreviousDataDirs, more)))
	text := fmt.Sprintf(diskScript, remote.QuoteAll(slices.Compact(dirs)...))
	res, err := f.On(name).Run(ctx, remote.Script{Step: "inspect HDFS storage directories", Text: text, Root: true, Limit: maxDiskOutput})
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(res.Stdout)) {
		words := append(strings.Fields(line), "", "", "")
		if words[0] == "end" {
			return found, nil
		}
		found = append(found, storageDir{machine: name, path: words[0], id: reply.Clip(words[1]), storage: reply.Clip(words[2])})
	}
	return nil, fmt.Errorf("machine %s: the list of HDFS storage directories is incomplete", name)
}
