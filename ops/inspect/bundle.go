package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/exit"
	"weir/ops/inspect/supportbundle"
	"weir/ops/ui/table"
)

func (a commands) bundleCommand() *cobra.Command {
	var file string
	var noVerify bool
	c := &cobra.Command{
		Use:   "support-bundle",
		Short: "Gather versions, configs, logs, metrics and a verify report into one archive",
		Long: `support-bundle writes one archive (tar.gz, readable by you alone) for whoever helps you:
versions, the stack file, units, configuration and facts of each machine, the services'
newest logs, metrics of jobs, status, a verify report, and the logs of the last runs.
Secrets of the stack are masked, and so are values whose names say password, secret, token
or key. What could not be collected is listed in missing.txt. Read the archive before you
send it to strangers.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.bundle(c.Context(), file, !noVerify) },
	}
	c.Flags().StringVarP(&file, "file", "f", "", "where to write it (weir-support-STACK-TIME.tar.gz)")
	c.Flags().BoolVar(&noVerify, "no-verify", false, "without a verify report: send the cluster no messages")
	return c
}

func (a commands) bundle(ctx context.Context, file string, verify bool) error {
	s, err := a.Unguarded(ctx)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // best-effort cleanup
	source := supportbundle.Source{Session: s, Version: app.Revision(), Verify: verify}
	secrets, err := a.secrets(ctx, &source)
	if err != nil {
		return err
	}
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	source.Runs = logs
	now := a.Console.Now().UTC()
	file = cmp.Or(file, fmt.Sprintf("weir-support-%s-%s.tar.gz", name, now.Format("20060102T150405Z")))
	archive, err := supportbundle.Create(file, now, append(secrets, s.Cluster.Secrets()...))
	if errors.Is(err, fs.ErrExist) {
		return exit.Usage(fmt.Errorf("%s is there already; name another: --file", file))
	}
	if err != nil {
		return err
	}
	err = supportbundle.Collect(ctx, archive, source)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		archive.Abandon()
		return err
	}
	missing, err := archive.Close()
	if err != nil {
		return err
	}
	fmt.Fprintln(a.Console.Out, file)
	if len(missing) > 0 {
		a.Console.Warn(fmt.Sprintf("%s could not be collected: %s", table.Count(len(missing), "thing"), strings.Join(missing, "; ")))
		return exit.Failed
	}
	return nil
}

// secrets returns the secret values in the stack config and the passwords of the stack's users. With
// --inventory it returns nil, because the only secrets are those in the inventory itself.
func (a commands) secrets(ctx context.Context, source *supportbundle.Source) ([]string, error) {
	if a.Inventory != "" {
		return nil, nil
	}
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	source.StackFile = p.StackFile(a.Stack)
	s, err := a.Engine(p)
	if err != nil {
		return nil, err
	}
	values, err := s.Secrets(ctx)
	if err != nil {
		return nil, err
	}
	logins, err := s.Logins(ctx)
	all := slices.Collect(maps.Values(values))
	for _, l := range logins {
		all = append(all, l.Password)
	}
	return all, err
}
