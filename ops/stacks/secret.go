package stacks

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/exit"
)

// privateKey names the only multi-line secret.
const privateKey = "sshPrivateKey"

// maxSecret is the maximum size of a secret in bytes. It is larger than any private key.
const maxSecret = 64 << 10

func (a commands) secretCommand() *cobra.Command {
	return app.Subcommands(&cobra.Command{Use: "secret", Short: "Set passwords and keys that the stack file holds encrypted"}, a.setSecretCommand(), a.resetSecretsCommand())
}

func (a commands) resetSecretsCommand() *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "reset",
		Short: "Remove secrets whose passphrase is lost, so that they can be set again",
		Long: `reset removes the encrypted secrets from the stack file, and lists them. Use it if
.weir/passphrase is lost. It renames a state that needs the same passphrase, and keeps a
copy of the stack file. It changes nothing if the passphrase is right. It asks first where
colleagues use the same state: they may have the passphrase.

Then set the secrets again, and run ops up: it reads the cluster from the machines.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			if at := s.SharedBackend(); at != "" && s.Exists() && s.CheckPassphrase() != nil {
				if ok, err := a.Confirm(&app.Consent{Yes: yes}, "rename the state at "+at+", which colleagues use too, because nobody has its passphrase"); !ok {
					return err
				}
			}
			names, kept, err := s.ResetSecrets(c.Context())
			if err != nil {
				return err
			}
			if err := a.LogDone(c.Context(), "secrets"); err != nil {
				return err
			}
			for _, name := range names {
				a.Console.Note("set again: " + a.ExpandCommands("bin/ops secret set "+name))
			}
			for _, file := range kept {
				a.Console.Note("a copy is in " + app.Relative(file))
			}
			a.Console.Note("then run " + a.ExpandCommands("bin/ops up"))
			return nil
		},
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return c
}

func (a commands) setSecretCommand() *cobra.Command {
	names := strings.Join(stack.SecretKeys(), ", ")
	return &cobra.Command{
		Use:   "set NAME",
		Short: "Set a secret: it is asked for, or read from standard input",
		Long: `set encrypts a secret into the stack file, with the passphrase in .weir/passphrase. It
asks for it at a terminal, which does not show it, and else reads standard input. It
works before the stack has a config, too: init and adopt keep what is there.

Names: ` + names + `,
password.USER for that of a user of a closed cluster, and kafka.SETTING for a setting that
kafka.secrets names.`,
		Example: `  ops secret set sudoPassword --stack prod
  ops secret set sshPrivateKey --stack prod < key.pem`,
		Args:      app.One,
		ValidArgs: stack.SecretKeys(),
		RunE: func(c *cobra.Command, args []string) error {
			name := strings.TrimPrefix(args[0], "weir:")
			if !slices.Contains(stack.SecretKeys(), name) && stack.PasswordOf(name)+stack.SettingOf(name) == "" {
				return exit.Usage(fmt.Errorf("%q is not a secret of a stack; there are: %s", name, names))
			}
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			value, err := a.readSecret(name)
			if err != nil {
				return err
			}
			if err := s.SetSecret(c.Context(), name, value); err != nil {
				return err
			}
			if err := a.LogDone(c.Context(), "secret "+name); err != nil {
				return err
			}
			a.Console.Note(fmt.Sprintf("%s is set, encrypted in %s", name, app.Relative(s.Project.StackFile(a.Stack))))
			return nil
		},
	}
}

// readSecret prompts for a secret or reads it from standard input.
func (a commands) readSecret(name string) (value string, err error) {
	switch {
	case a.Console.Interactive && name == privateKey:
		return "", exit.Usage(fmt.Errorf("a private key has several lines; give its file: bin/ops secret set %s < FILE", name))
	case a.Console.Interactive:
		value, err = a.Console.AskHidden(name + " of stack " + a.Stack + ":")
	default:
		var text []byte
		text, err = io.ReadAll(io.LimitReader(a.Console.In, maxSecret+1))
		value = string(text)
	}
	if name != privateKey { // strip the trailing newline and any byte order mark added on Windows
		value = strings.TrimRight(strings.TrimPrefix(value, "\ufeff"), "\r\n")
	}
	switch {
	case err != nil:
		return "", err
	case strings.TrimSpace(value) == "":
		return "", exit.Usage(errors.New("nothing was set: the secret is empty"))
	case len(value) > maxSecret:
		return "", exit.Usage(fmt.Errorf("nothing was set: the secret is longer than %d bytes", maxSecret))
	}
	return value, nil
}
