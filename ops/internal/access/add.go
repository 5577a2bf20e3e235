package access

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

func (a commands) addUserCommand() *cobra.Command {
	var u config.User
	c := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a user to the stack file",
		Long: `Add a user and its ACLs to the users section of the stack file. The next ops up creates the user.
Get its password, certificate or OAuth settings with ops user credentials NAME.

A topic or group name that ends in * is a prefix pattern.`,
		Example: `  ops user add shop --write orders --read 'prices.*' --group 'shop.*'`,
		Args:    app.ExactlyOne,
	}
	c.Flags().StringVar(&u.Authentication, "authentication", "", "how the user authenticates: the `method` scram, mtls or oauth (default scram)")
	c.Flags().StringVar(&u.Subject, "subject", "", "`value` of the principal claim in the tokens of an OAuth user (default NAME)")
	c.Flags().StringSliceVar(&u.Write, "write", nil, "`topics` that the user may produce to")
	c.Flags().StringSliceVar(&u.Read, "read", nil, "`topics` that the user may consume from")
	c.Flags().StringSliceVar(&u.Groups, "group", nil, "consumer `groups` that the user may join")
	c.Flags().StringSliceVar(&u.Streams, "streams", nil, "`IDs` of the Kafka Streams applications that the user runs")
	c.RunE = func(_ *cobra.Command, args []string) error { return a.addUser(args[0], u) }
	return c
}

func (a commands) addUser(name string, u config.User) error {
	p, err := a.Project()
	if err != nil {
		return err
	}
	config, err := a.ReadConfig(p)
	if err != nil {
		return err
	}
	if _, declared := config.Users[name]; declared {
		file := p.StackFile(a.Stack)
		for _, included := range config.Included {
			if included.DeclaresUser(name) {
				file = filepath.Join(p.Root, included.Name)
			}
		}
		return exit.Usage(hint.Wrap(fmt.Errorf("user %s is already declared", name),
			"to change the user's ACLs, edit %s", app.Relative(file)))
	}
	file := p.StackFile(a.Stack)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if text, err = stackfile.WithUser(text, name, u); err != nil {
		return err
	}
	if _, err := app.ParseConfig(p, a.Stack, text); err != nil {
		return exit.Usage(fmt.Errorf("the stack file was not changed: %w", err))
	}
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if err := renameio.WriteFile(file, text, info.Mode().Perm()); err != nil {
		return err
	}
	a.Console.Note(fmt.Sprintf("added user %s to %s; to create the user, run `ops up`", name, app.Relative(file)))
	if len(config.Kafka.Listeners) > 0 {
		a.Console.Note("`ops up` will create only the ACLs: " + app.ErrUnmanagedPasswords.Error())
	}
	return nil
}
