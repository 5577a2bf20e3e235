package stacks

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/infra/stack/export"
	"weir/infra/stack/include"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) exportCommand() *cobra.Command {
	var prefixes []string
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "Declare the cluster's undeclared topics and users in a new included file",
		Long: `Write the topics and users that exist in the cluster, but are not declared, to a new file in the project,
and list that file under include in the stack file. Topics keep their settings, and users their ACLs
and quotas. The internal topics of Kafka Streams applications are skipped. The cluster is not changed,
and an existing file is never overwritten.

The next ops up starts to manage them. The command lists any ACLs that cannot be declared, and
anything that ops up will add.`,
		Example: `  ops stack export teams/shop.yaml --prefix shop
  ops stack export teams/others.yaml`,
		Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error { return a.export(c.Context(), args[0], prefixes) },
	}
	c.Flags().StringSliceVar(&prefixes, "prefix", nil, "export only the topics and users whose names start with one of these `prefixes`")
	return c
}

func (a commands) export(ctx context.Context, file string, prefixes []string) error {
	if a.Inventory != "" {
		return exit.Usage(errors.New("--inventory cannot be used, because the command edits the stack file"))
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	config, err := a.ReadConfig(p)
	if err != nil {
		return err
	}
	if config.Kafka == nil {
		return exit.Usage(opsconn.ErrNoKafka)
	}
	name, err := newIncludedName(p, file)
	if err != nil {
		return exit.Usage(err)
	}
	found, err := a.existing(ctx, config)
	if err != nil {
		return err
	}
	exported, err := export.Undeclared(config, found, prefixes...)
	if err != nil {
		return err
	}
	for _, note := range exported.Notes {
		a.Console.Warn(a.ExpandCommands(note))
	}
	if exported.Text == nil {
		a.Console.Note("found no undeclared topics or users to export; no file was written")
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := newfile.Write(file, append([]byte(draft.IncludedSchemaComment(p, name)), exported.Text...), 0o644); err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("wrote %s and %s to %s", phrase.Count(exported.Topics, "topic"), phrase.Count(exported.Users, "user"), file))
	return a.include(p, name)
}

// newIncludedName returns the name under which the stack file can include a file that does not exist yet.
func newIncludedName(p drive.Project, file string) (string, error) {
	name, err := filepath.Abs(file)
	if err == nil {
		name, err = filepath.Rel(p.Root, name)
	}
	if err == nil {
		name, err = include.CleanName(filepath.ToSlash(name))
	}
	if err != nil {
		return "", err
	}
	switch _, err := include.Dir(p.Root)(name); {
	case err == nil:
		return "", hint.Wrap(fmt.Errorf("%s already exists", file), "choose a new file")
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("cannot include %s: %w", file, err)
	}
	return name, nil
}

// existing reads the cluster's topics and, if it enforces ACLs, its users.
func (a commands) existing(ctx context.Context, config config.Config) (found export.Existing, err error) {
	err = a.WithSession(ctx, readTimeout, func(ctx context.Context, s *opsconn.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		custom := len(config.Kafka.Listeners) > 0 && config.Kafka.Config["authorizer.class.name"] != ""
		live, err := readLiveState(ctx, s, admin, s.Cluster.Kafka.Closed() || custom)
		found = export.Existing{
			Topics: live.topics, Groups: live.groups, Rules: live.rules, Passwords: live.passwords, Quotas: live.quotas,
		}
		return err
	})
	return found, err
}

// include lists a file in the stack file, unless that would make the stack invalid.
func (a commands) include(p drive.Project, name string) error {
	file, err := filepath.EvalSymlinks(p.StackFile(a.Stack))
	if err != nil {
		return err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var config config.Config
	if text, err = stackfile.WithInclude(text, name); err == nil {
		config, err = app.ParseConfig(p, a.Stack, text)
	}
	if err == nil && !slices.Contains(config.Include, name) {
		err = fmt.Errorf("the edit would list %s", strings.Join(config.Include, ", "))
	}
	if err != nil {
		return exit.Usage(hint.Wrap(fmt.Errorf("the stack file was not changed: %w", err), "correct that, then list %s under include (docs/team-files.md#export-existing-topics-and-users)", name))
	}
	if err := renameio.WriteFile(file, text, 0o644, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file))); err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("added %s to %s; to manage its entries, run `ops up`", name, app.Relative(p.StackFile(a.Stack))))
	return nil
}
