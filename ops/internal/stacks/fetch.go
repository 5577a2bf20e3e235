package stacks

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	stackcatalog "weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/ops/internal/drive"
	"weir/provision/component/catalog"
	"weir/provision/host"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/remote"
)

func (a commands) fetchCommand() *cobra.Command {
	to := ""
	c := &cobra.Command{
		Use:   "fetch",
		Short: "Download a stack's software for offline installation",
		Long: `Download all software that the stack's machines run into one directory, and verify the checksum of
each file. All files are listed in SHA256SUMS. If $WEIR_FETCHED points to that directory, on this
host or another one, ops preview and ops up do not download any software.

This covers ` + softwareTitles() + ` and the job binaries.

The directory does not include ops itself or OS packages such as Java. The command lists those
packages; machines that are missing one need access to a package repository.

The command also names the archive of each large release. A machine that has this file in
/var/cache/weir needs no upload, although the plan still counts it. The machine verifies the
contents, and deletes a corrupt file. To copy it, run:

  ssh HOST sudo mkdir -p /var/cache/weir
  ssh HOST sudo tee /var/cache/weir/DIGEST.tar <DIGEST.tar >/dev/null`,
		Example: `  ops stack fetch --stack prod --to /media/usb/weir
  WEIR_FETCHED=/media/usb/weir ops up --stack prod`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			p, err := a.Project()
			if err != nil {
				return err
			}
			config, err := a.ConfigWithoutKeys(c.Context(), p)
			if err != nil {
				return err
			}
			return a.fetch(c.Context(), p, config, to)
		},
	}
	c.Flags().StringVar(&to, "to", "weir-fetched", "destination directory; existing files are kept")
	return c
}

// softwareTitles lists the components that have software to download.
func softwareTitles() string {
	titles := []string{"Kafka", "ZooKeeper"} // the stack file selects their release
	for _, c := range catalog.Components() {
		if c.Release != nil {
			titles = append(titles, c.Title)
		}
	}
	return strings.Join(titles, ", ")
}

func (a commands) fetch(ctx context.Context, p drive.Project, config config.Config, to string) error {
	dir, err := filepath.Abs(to)
	if err != nil {
		return err
	}
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	store := &release.Store{Dir: cache, Sources: release.DefaultSources(), Progress: func(s release.Progress) {
		a.Console.Note(s.String())
	}}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var locks []release.Lock
	written, err := store.WithLocks(ctx, func() (err error) {
		locks, err = stackcatalog.Releases(config)
		return err
	})
	for _, file := range written {
		a.Console.Note(release.Written(file))
	}
	if err != nil {
		return err
	}
	for _, lock := range locks {
		if err := store.Export(ctx, lock, dir); err != nil {
			return err
		}
	}
	files, bytes, err := release.FinishExport(dir, stackcatalog.Jobs().Binaries(config, p.Root))
	if err != nil {
		return hint.Wrap(err, "build the job binaries with `make build`, and the Spark job with `make spark`")
	}
	fmt.Fprintf(a.Console.Out, "%s: %d files, %.1f MB, listed in %s\n", dir, files, float64(bytes)/1e6, release.SumsFile)
	if err := a.listPacks(ctx, store, locks); err != nil {
		return err
	}
	subjects, err := stackcatalog.Subjects(config, p.Root)
	if err != nil {
		return err
	}
	packages := map[string]bool{}
	for _, s := range subjects {
		for _, state := range s.States {
			for _, one := range state.Packages {
				if one.Name == host.JavaPackage { // Debian 13 does not have that one
					one.Name += " or a newer Java"
				}
				packages[one.Name] = true
			}
		}
	}
	if len(packages) > 0 {
		a.Console.Note("these OS packages are not included and must be installed or available from a package repository: " + strings.Join(slices.Sorted(maps.Keys(packages)), ", "))
	}
	fmt.Fprintf(a.Console.Out, "to use these files: export %s=%s\n", release.SourcesVariable, remote.Quote(dir))
	return nil
}

// listPacks packs the releases, and names the files that can be copied to the machines in advance.
func (a commands) listPacks(ctx context.Context, store *release.Store, locks []release.Lock) error {
	listed := map[string]bool{} // components can share a release
	for _, lock := range locks {
		p, err := store.Pack(ctx, lock)
		if err != nil {
			return err
		}
		if (machine.Pack{Size: p.Size, Gzip: p.Encoding == release.Gzip}).Stageable() && !listed[p.Path] {
			listed[p.Path] = true
			a.Console.Note(fmt.Sprintf("to skip the upload of %s, copy %s to %s on its machines", lock, p.Path, machine.PacksDir))
		}
	}
	return nil
}
