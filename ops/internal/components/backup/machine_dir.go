package backup

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"weir/jobs/backup/store"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

//go:embed read.sh
var readScript string

// readTimeout allows for a large segment at 100 kB/s.
const readTimeout = 5 * time.Minute

// machineDir reads a directory of a machine as root, or as its owner if root is denied.
type machineDir struct {
	machine remote.Runner
	dir     string
}

// MachineDir returns a reader for a backup in a directory of a machine.
func MachineDir(machine remote.Runner, dir string) store.Reader { return machineDir{machine, dir} }

// Get truncates an object above the limit, which its checksum then reveals.
func (d machineDir) Get(ctx context.Context, key string) ([]byte, error) {
	return d.read(ctx, "get", key, store.MaxObjectBytes)
}

func (d machineDir) List(ctx context.Context, dir string) ([]string, error) {
	text, err := d.read(ctx, "list", dir, 16*store.MaxEntries)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n"), err
}

func (d machineDir) read(ctx context.Context, action, key string, limit int64) ([]byte, error) {
	ctx, cancel := timeout.Limit(ctx, readTimeout)
	defer cancel()
	arguments := remote.QuoteAll(action, path.Join(d.dir, key), strconv.FormatInt(limit, 10))
	result, err := d.machine.Run(ctx, remote.Script{Step: "read the backup", Text: "set -- " + arguments + "\n" + readScript, Root: true, Limit: limit + 1})
	if errors.Is(err, fs.ErrNotExist) { // such as the SSH key, which must not look like a missing object
		return nil, errors.New(err.Error())
	} else if err != nil {
		return nil, err
	}
	if len(result.Stdout) == 0 || result.Stdout[0] != '1' {
		return nil, fmt.Errorf("machine %s: %s: %w", d.machine.Machine(), path.Join(d.dir, key), fs.ErrNotExist)
	}
	return result.Stdout[1:], nil
}
