package opsconn

import (
	"context"
	"fmt"
	"path"
	"slices"

	"weir/provision/component/catalog"
	"weir/provision/machine/mount"
)

// Mounts returns the mounts of all data directories on a machine. It fails if one of them is unknown.
func (s *Session) Mounts(ctx context.Context, machine string) ([]mount.Directory, error) {
	var dirs []string
	for _, service := range catalog.Services(s.Cluster, machine) {
		for _, dir := range service.DataDirs {
			if dir != "" {
				dirs = append(dirs, dir)
			}
		}
	}
	found, err := mount.Inspect(ctx, s.On(machine), dirs...)
	for _, dir := range dirs {
		if err == nil && !slices.ContainsFunc(found, func(d mount.Directory) bool { return path.Clean(d.Path) == path.Clean(dir) }) {
			err = fmt.Errorf("machine %s did not report the mount of %s", machine, dir)
		}
	}
	return found, err
}
