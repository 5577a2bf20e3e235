package storage

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// FileSystem is a file system that holds log directories.
type FileSystem struct {
	Dirs []string
	// Total and Free are in bytes. Free excludes the blocks that are reserved for root.
	Total, Free int64

	device string
}

//go:embed space.sh
var spaceScript string

// maxFileSystemBytes is an exbibyte. It keeps the sums of a machine's figures from overflowing.
const maxFileSystemBytes = 1 << 60

// FileSystems returns the distinct file systems of the log directories, which need not exist yet.
func (d Disk) FileSystems(ctx context.Context) (all []FileSystem, err error) {
	const step = "measure the free space"
	res, err := d.Machine.Run(ctx, remote.Script{Step: step, Text: d.dirArguments() + spaceScript, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(res.Stdout), "\n")
	for i, dir := range d.Dirs() {
		var fs FileSystem
		var size, blocks, available int64
		line := lines[min(i, len(lines)-1)]
		_, err := fmt.Sscan(strings.TrimPrefix(line, dir+"\t"), &fs.device, &size, &blocks, &available)
		if err != nil || size < 1 || available < 0 || available > blocks || blocks > maxFileSystemBytes/size {
			return nil, fmt.Errorf("machine %s: %s: invalid output %.80q for %s", d.Machine.Machine(), step, line, dir)
		}
		if known := slices.IndexFunc(all, func(other FileSystem) bool { return other.device == fs.device }); known >= 0 {
			all[known].Dirs = append(all[known].Dirs, dir)
			continue
		}
		fs.Dirs, fs.Total, fs.Free = []string{dir}, blocks*size, available*size
		all = append(all, fs)
	}
	return all, nil
}

// dirArguments returns the line of shell that makes the log directories the script's arguments.
func (d Disk) dirArguments() string { return "set -- " + remote.QuoteAll(d.Dirs()...) + "\n" }
