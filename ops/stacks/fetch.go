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

	"weir/infra/stack"
	"weir/ops/drive"
	"weir/provision/release"
	"weir/provision/remote"
)

func (a commands) fetchCommand() *cobra.Command {
	to := ""
	c := &cobra.Command{
		Use:   "fetch",
		Short: "Download the software of a stack into a directory, for computers without a network",
		Long: `fetch downloads everything that the stack's machines run, Kafka with ZooKeeper, HDFS, Spark
and the programs of the jobs, into one directory, and verifies each file by its checksum. Set
$WEIR_FETCHED to that directory, here or on another computer, and preview and up download
no software. SHA256SUMS in it lists all files.

Not included: ops itself, and packages of the machines' distribution, such as Java. It names
them: machines that lack one install it from a package source.`,
		Example: `  ops fetch --stack prod --to /media/usb/weir
  WEIR_FETCHED=/media/usb/weir ops up --stack prod`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			p, err := a.Project()
			if err != nil {
				return err
			}
			config, err := a.ReadConfig(p)
			if err != nil {
				return err
			}
			return a.fetch(c.Context(), p, config, to)
		},
	}
	c.Flags().StringVar(&to, "to", "weir-fetched", "the directory to fill; what is in it already stays")
	return c
}

func (a commands) fetch(ctx context.Context, p drive.Project, config stack.Config, to string) error {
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
	locks, err := config.Releases()
	if err != nil {
		return err
	}
	for _, lock := range locks {
		if err := store.Export(ctx, lock, dir); err != nil {
			return err
		}
	}
	files, bytes, err := release.FinishExport(dir, config.JobBinaries(p.Root))
	if err != nil {
		return fmt.Errorf("%w; programs of jobs are built by `make build`, and the one on Spark by `make spark`", err)
	}
	fmt.Fprintf(a.Console.Out, "%s: %d files, %.1f MB, listed in %s\n", dir, files, float64(bytes)/1e6, release.SumsFile)
	subjects, err := config.Subjects(p.Root)
	if err != nil {
		return err
	}
	packages := map[string]bool{}
	for _, s := range subjects {
		for _, state := range s.States {
			for _, one := range state.Packages {
				packages[one.Name] = true
			}
		}
	}
	if len(packages) > 0 {
		a.Console.Note("not included are packages of the machines' distribution, which those without them need a source for: " + strings.Join(slices.Sorted(maps.Keys(packages)), ", "))
	}
	fmt.Fprintf(a.Console.Out, "to use it: export %s=%s\n", release.SourcesVariable, remote.Quote(dir))
	return nil
}
