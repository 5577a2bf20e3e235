package up

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	show "weir/ops/internal/up/preflight"
	"weir/provision/message/hint"
	"weir/provision/preflight"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

func (a commands) preflightCommand() *cobra.Command {
	var format *app.Format
	var stackFile string
	c := &cobra.Command{
		Use:   "preflight",
		Short: "Check that the machines meet the stack's requirements",
		Long: `Check all machines in parallel against the requirements of the stack file: SSH access and sudo,
systemd, architecture, Java, ports, free disk space, file systems, memory, clocks, host names, and
connectivity between the machines. The command makes no changes and does not need a running cluster.
Run it before the first ops up, which starts with the same checks.

The exit code is 0 if the machines are ready, and 10 if ops up would reject one of them.
Recommendations do not affect the exit code.`,
		Example: `  ops preflight --stack prod
  ops preflight --stack-file Pulumi.prod.yaml -o json   # outside a project`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			report, err := a.preflight(c.Context(), stackFile)
			if err != nil {
				return err
			}
			err = a.Show(*format, report, func(w io.Writer, style table.Style) error { return show.WriteTable(w, report, style) })
			if err == nil && !report.Fit {
				err = exit.Unhealthy
			}
			return err
		},
	}
	format = app.OutputFlag(c)
	c.Flags().StringVar(&stackFile, "stack-file", "", "path to a stack `file` to check without a project")
	app.Selects(c.Flags(), "stack-file")
	return c
}

// preflight checks the machines of the stack, or of a standalone stack file outside any project.
func (a commands) preflight(ctx context.Context, stackFile string) (preflight.Report, error) {
	switch {
	case a.Inventory != "":
		return preflight.Report{}, exit.Usage(hint.Wrap(errors.New("preflight checks require a stack file and do not support --inventory"),
			"outside a project, pass the stack file with --stack-file"))
	case stackFile != "":
		config, root, err := readStackFile(stackFile)
		if err != nil {
			return preflight.Report{}, err
		}
		return a.runPreflight(ctx, config, root)
	}
	p, err := a.Project()
	if err != nil {
		return preflight.Report{}, err
	}
	cfg, err := a.DeclaredConfig(ctx, p)
	if err != nil {
		return preflight.Report{}, err
	}
	if a.SelectsClusterResource() {
		return a.preflightDeployed(ctx, cfg, p.Root)
	}
	if cfg.Secrets != (config.Secrets{}) { // the parsed config only has placeholders for secrets
		s, err := a.Engine(p)
		if err != nil {
			return preflight.Report{}, err
		}
		if cfg, err = app.WithSecrets(ctx, s, cfg); err != nil {
			return preflight.Report{}, err
		}
	}
	return a.runPreflight(ctx, cfg, p.Root)
}

// preflightDeployed is like runPreflight, but connects as the other commands do. Only the inventory of a Cluster
// resource has all its SSH secrets and host keys.
func (a commands) preflightDeployed(ctx context.Context, config config.Config, root string) (preflight.Report, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return preflight.Report{}, err
	}
	subjects, err := catalog.Subjects(config, root)
	if err != nil {
		return preflight.Report{}, err
	}
	for i := range subjects {
		m, err := cluster.Machine(subjects[i].Host.Name)
		if err != nil {
			return preflight.Report{}, err
		}
		subjects[i].Host = m.Host
	}
	return a.checkSubjects(ctx, config, subjects)
}

// readStackFile reads a stack file outside any project. Its secrets cannot be decrypted, and relative paths are
// resolved against the file's directory.
func readStackFile(file string) (cfg config.Config, root string, err error) {
	text, err := stackfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return cfg, "", exit.Usage(hint.Wrap(fmt.Errorf("stack file %s does not exist", file), "create one with `ops init`"))
	}
	if err != nil {
		return cfg, "", err
	}
	if root, err = filepath.Abs(filepath.Dir(file)); err != nil {
		return cfg, "", err
	}
	if json.Valid(text) {
		return cfg, "", exit.Usage(hint.Wrap(fmt.Errorf("%s is a JSON file, possibly an inventory", file),
			"--stack-file expects a YAML stack file created by `ops init`"))
	}
	cfg, err = app.ParseConfig(drive.Project{Root: root}, stackOf(file), text)
	switch {
	case err != nil:
		err = exit.Usage(fmt.Errorf("%s: %w", file, err))
	case cfg.Secrets != (config.Secrets{}):
		err = exit.Usage(hint.Wrap(fmt.Errorf("%s contains secrets that can only be decrypted in its project", file),
			"in the project directory, run `ops preflight --stack %s`", stackOf(file)))
	}
	return cfg, root, err
}

// stackOf returns the stack name of a file, such as prod for Pulumi.prod.yaml.
func stackOf(file string) string {
	name := filepath.Base(file)
	return strings.TrimPrefix(strings.TrimSuffix(name, filepath.Ext(name)), "Pulumi.")
}

// slowPlanThreshold is the longest that a plan normally takes if all machines are reachable.
const slowPlanThreshold = 5 * time.Second

// beginPreflight runs the preflight checks concurrently with the plan. For a new stack they start immediately.
// Otherwise they start when watch sees a change or the plan is slow, because most plans have no changes and
// need no checks.
//
// end waits for the checks and returns an error if the machines cannot be changed. The what argument is a
// phrase for that error, such as "was not begun". Unreachable machines are left for the plan to report.
func (a commands) beginPreflight(ctx context.Context, s *app.OpenedStack, what string) (watch drive.Observer, end func(changes event.Changes, planned error) error) {
	var report preflight.Report
	var err error
	done := make(chan struct{})
	begin := sync.OnceFunc(func() {
		go func() {
			defer close(done)
			var config config.Config
			if config, err = app.WithSecrets(ctx, s.Stack, s.Config); err == nil {
				report, err = a.runPreflight(ctx, config, s.Project.Root)
			}
		}()
	})
	slow, cancel := timeout.Within(context.WithoutCancel(ctx), slowPlanThreshold)
	stopWaiting := context.AfterFunc(slow, begin)
	if !s.Exists() {
		begin()
	}
	watch = func(e drive.Event) {
		if drive.ToChange(e) {
			begin()
		}
	}
	return watch, func(changes event.Changes, planned error) error {
		stopWaiting()
		cancel()
		if planned == nil && !changes.Any() {
			return nil
		}
		begin()
		<-done
		a.hintWithout(s, report)
		switch {
		case planned != nil && err != nil, errors.Is(err, drive.ErrNoStack): // the plan creates the stack
			return nil
		case err != nil:
			return err
		case !report.OnlyUnreachable():
			return fmt.Errorf("update of stack %s %s:\n  %s", s.Name, what, strings.ReplaceAll(report.Err().Error(), "\n", "\n  "))
		case changes.Any():
			a.advise(s.Name, show.Advice(report))
		}
		return nil
	}
}

// maxAdvice is the number of recommendations that ops up prints. ops preflight prints all of them.
const maxAdvice = 3

func (a commands) advise(stack string, advice []string) {
	for i, text := range advice {
		if i == maxAdvice {
			a.Console.Note(fmt.Sprintf("to see all %d recommendations for the machines, run `ops preflight --stack %s`", len(advice), stack))
			return
		}
		a.Console.Note("recommendation for " + text)
	}
}

// runPreflight runs the preflight checks on a config's machines.
func (a commands) runPreflight(ctx context.Context, config config.Config, root string) (preflight.Report, error) {
	subjects, err := catalog.Subjects(config, root)
	if err != nil {
		return preflight.Report{}, err
	}
	return a.checkSubjects(ctx, config, subjects)
}

func (a commands) checkSubjects(
	ctx context.Context, config config.Config, subjects []preflight.Subject,
) (preflight.Report, error) {
	pool := a.Network.Machines(opsconn.Interactive())
	connect := func(h remote.Host) remote.Runner { return pool.On(h) }
	return preflight.Run(ctx, connect, config.Name, subjects, preflight.Options{Skip: config.OS.SkipChecks}), ctx.Err()
}

// confirmHostKeys prompts the user to confirm any unknown host keys and writes them into the stack file.
// accepted lists the fingerprints that were confirmed on the command line.
func (a commands) confirmHostKeys(ctx context.Context, accepted []string) error {
	p, err := a.Project()
	if err != nil {
		return err
	}
	var pending, required []draft.OfferedKey
	keys := map[string]string{}
	unconfirmed, err := a.Unconfirmed(ctx, p)
	if err != nil {
		return err
	}
	for _, h := range unconfirmed {
		offer, err := draft.ScanKey(ctx, a.Network.Machines(), h)
		switch {
		case err != nil:
			a.Console.Warn("cannot fetch the host key of " + err.Error())
		case slices.Contains(accepted, offer.Fingerprint()):
			keys[h.Name] = offer.Line()
		default:
			pending = append(pending, offer)
			if h.KnownHosts == "" {
				required = append(required, offer)
			}
		}
	}
	switch {
	case len(pending) == 0:
	case a.Console.Interactive:
		yes, err := draft.ConfirmKeys(a.Console, pending)
		if err != nil {
			return err
		}
		if !yes {
			return errors.New("the host keys were not confirmed; no changes were made")
		}
		for _, o := range pending {
			keys[o.Name] = o.Line()
		}
	case len(required) > 0:
		return exit.Usage(unconfirmedKeysError(required))
	} // otherwise, the connection error names the known_hosts file that is missing the machine
	if len(keys) == 0 {
		return nil
	}
	return a.writeHostKeys(p.StackFile(a.Stack), keys)
}

// unconfirmedKeysError returns an error that explains how to confirm the keys without a terminal.
func unconfirmedKeysError(offers []draft.OfferedKey) error {
	text, command := "the host keys of these machines have not been confirmed:", "ops up"
	for _, o := range offers {
		text += "\n  " + o.String()
		command += " --accept-key " + o.Fingerprint()
	}
	return hint.Wrap(fmt.Errorf("%s", text),
		"verify each fingerprint by running %s on the machine, then run `%s`", draft.FingerprintCommand, command)
}

func (a commands) writeHostKeys(file string, keys map[string]string) error {
	names := slices.Sorted(maps.Keys(keys))
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if text, err = stackfile.WithHostKeys(text, keys); err != nil {
		return fmt.Errorf("%s: %w", app.Relative(file), err)
	}
	if err := renameio.WriteFile(file, text, info.Mode().Perm()); err != nil {
		return err
	}
	a.Console.Note("saved the host keys of " + strings.Join(names, ", ") + " in " + app.Relative(file))
	return nil
}
