package connection

import (
	"context"

	"weir/provision/catalog"
	"weir/provision/mount"
)

// Mounts returns the mounts of all data directories on a machine.
func (s *Session) Mounts(ctx context.Context, machine string) ([]mount.Directory, error) {
	var dirs []string
	for _, service := range catalog.Services(s.Cluster, machine) {
		for _, dir := range service.DataDirs {
			if dir != "" {
				dirs = append(dirs, dir)
			}
		}
	}
	return mount.Inspect(ctx, s.On(machine), dirs...)
}
