package hdfs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"weir/provision/remote"
	"weir/provision/reply"
)

// storageDir is a directory with the files of a file system: name for a NameNode, data for a DataNode.
type storageDir struct {
	machine, path string
	// id is the file system's cluster id; storage is the directory's own, if it has blocks.
	id, storage string
}

func (d storageDir) hasBlocks() bool { return strings.HasSuffix(d.path, dataDir) }

// declares reports whether the servers use the directory.
func (s Spec) declares(d storageDir) bool {
	return slices.Contains(s.Layout.DataDirs(), path.Dir(d.path))
}

// diskAnswer limits the answer, in bytes: it has a line for each directory.
const maxDiskOutput = 64 << 10

// diskScript prints the path and the ids of each directory that belongs to a file system, and "end"
// last.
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

// storageDirs returns those of several machines, whether their servers run or not.
func (f FileSystem) storageDirs(ctx context.Context, machines []string) ([]storageDir, error) {
	all, errs := make([][]storageDir, len(machines)), make([]error, len(machines))
	var wg sync.WaitGroup
	for i, name := range machines {
		wg.Go(func() { all[i], errs[i] = f.storageDirsOf(ctx, name) })
	}
	wg.Wait()
	return slices.Concat(all...), errors.Join(errs...)
}

// storageDirsOf looks in the declared directories, in those that were declared before, and in more.
func (f FileSystem) storageDirsOf(ctx context.Context, name string, more ...string) (found []storageDir, err error) {
	dirs := slices.Sorted(slices.Values(slices.Concat(f.Layout.DataDirs(), f.Former, more)))
	text := fmt.Sprintf(diskScript, remote.QuoteAll(slices.Compact(dirs)...))
	res, err := f.On(name).Run(ctx, remote.Script{Step: "look for a file system", Text: text, Root: true, Limit: maxDiskOutput})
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
	return nil, fmt.Errorf("machine %s did not tell all that it holds of a file system", name)
}
