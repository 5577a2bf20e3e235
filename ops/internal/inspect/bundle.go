package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/supportbundle"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) bundleCommand() *cobra.Command {
	var file string
	var noVerify bool
	c := &cobra.Command{
		Use:   "support-bundle",
		Short: "Collect versions, configs, logs, metrics and a verify report into an archive",
		Long: `Write diagnostic data to a tar.gz archive that only your user can read.

The archive contains versions, the stack file and its included files, each machine's systemd units,
configuration and system information, recent service logs, job metrics, the cluster status, a verify
report and the logs of recent runs. Anything that could not be collected is listed in missing.txt.

Key stores and secrets files are omitted. The secrets of the stack and the machines are redacted, as are
passwords in URLs and values whose names end in password, secret, token or key.
Review the archive before you share it.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.bundle(c.Context(), file, !noVerify) },
	}
	c.Flags().StringVarP(&file, "file", "f", "", "path of the archive (default weir-support-STACK-TIME.tar.gz)")
	c.Flags().BoolVar(&noVerify, "no-verify", false, "omit the verify report, which produces test messages to the cluster")
	return c
}

func (a commands) bundle(ctx context.Context, file string, verify bool) error {
	s, err := a.UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	source := supportbundle.Source{Session: s, Version: app.Version(), Verify: verify}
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
	archive, err := supportbundle.Create(file, now, slices.Concat(secrets, s.Cluster.Secrets(), supportbundle.EnvironmentSecrets(os.Environ())))
	if errors.Is(err, fs.ErrExist) {
		return exit.Usage(hint.Wrap(fmt.Errorf("%s already exists", file), "choose a different path with --file"))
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
		a.Console.Warn(fmt.Sprintf("%s could not be collected: %s", phrase.Count(len(missing), "item"), strings.Join(missing, "; ")))
		return exit.Failed
	}
	return nil
}

// secrets returns the secret values in the stack's config and state. With --inventory it returns nil, because there
// is no stack.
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
	stored, err := s.StateSecrets(ctx)
	return slices.AppendSeq(stored, maps.Values(values)), err
}
