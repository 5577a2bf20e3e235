package stacks

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/job/backup"
	"weir/provision/message/hint"
)

// privateKey names the only multi-line secret.
const privateKey = "sshPrivateKey"

func (a commands) secretCommand() *cobra.Command {
	return app.Subcommands(&cobra.Command{Use: "secret", Short: "Manage the encrypted passwords and keys in the stack file"}, a.setSecretCommand(), a.resetSecretsCommand())
}

func (a commands) resetSecretsCommand() *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "reset",
		Short: "Remove encrypted secrets after their passphrase was lost",
		Long: `Remove the encrypted secrets from the stack file and list their names. Use this command if
.weir/passphrase is lost. It keeps a backup of the stack file, and renames the state if it is
encrypted with the same passphrase. If the passphrase still works, no changes are made.

If the state is in a shared backend, the command prompts for confirmation, because a teammate may
still have the passphrase.

Afterwards, set the secrets again and run ops up, which rebuilds the state from the machines.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			if at := s.SharedBackend(); at != "" && s.Exists() && s.CheckPassphrase() != nil {
				if ok, err := a.Confirm(&app.Consent{Yes: yes}, "rename the shared state in "+at+" (only if no teammate has its passphrase)"); !ok {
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
				if id := backup.KeyOf(name); id != "" {
					a.Console.Warn(fmt.Sprintf("no new key can replace the backup encryption key %s; use your copy of it, or %s on the machine of backup NAME",
						id, backup.Job("NAME").FileOf(id)))
				}
				a.Console.Note("set this secret again: `ops secret set " + name + "`")
			}
			for _, file := range kept {
				a.Console.Note("saved a backup to " + app.Relative(file))
			}
			a.Console.Note("then run `ops up`")
			return nil
		},
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return c
}

func (a commands) setSecretCommand() *cobra.Command {
	names := strings.Join(config.SecretKeys(), ", ")
	ofComponents := strings.Join(catalog.SecretPrefixes(), "NAME or ") + "NAME"
	return &cobra.Command{
		Use:   "set NAME",
		Short: "Set a secret from a prompt or from standard input",
		Long: `Encrypt a secret with the passphrase in .weir/passphrase and store it in the stack file. In a
terminal, the command prompts for the value without echoing it; otherwise it reads standard input.
You can set secrets before the stack file exists, because ops init and ops adopt preserve them.

Valid names: ` + names + `,
password.USER for a user's password in a secured cluster, kafka.SETTING for a setting that is
listed in kafka.secrets, and ` + ofComponents + ` for a secret of that component.

A secret can also be a reference to an environment variable, a file or a command. Write such a
reference in the stack file (docs/ssh.md#secret-references).`,
		Example: `  ops secret set sudoPassword --stack prod
  ops secret set sshPrivateKey --stack prod < key.pem`,
		Args:      app.ExactlyOne,
		ValidArgs: config.SecretKeys(),
		RunE: func(c *cobra.Command, args []string) error {
			name := strings.TrimPrefix(args[0], "weir:")
			if !slices.Contains(config.SecretKeys(), name) && config.PasswordOf(name)+config.SettingOf(name) == "" &&
				!catalog.IsComponentSecret(name) {
				return exit.Usage(hint.Wrap(fmt.Errorf("unknown secret %q", name),
					"the valid names are %s, password.USER, kafka.SETTING and %s", names, ofComponents))
			}
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			value, err := a.readSecret(name)
			if err != nil {
				return err
			}
			if err := backup.CheckSecret(name, value); err != nil {
				return exit.Usage(err)
			}
			if err := s.SetSecret(c.Context(), name, value); errors.As(err, new(*drive.ReferenceError)) {
				return exit.Usage(hint.Wrap(err, "change the value at its source, or remove weir:%s from the stack file first", name))
			} else if err != nil {
				return err
			}
			if err := a.LogDone(c.Context(), "secret "+name); err != nil {
				return err
			}
			a.Console.Note(fmt.Sprintf("encrypted secret %s and saved it in %s", name, app.Relative(s.Project.StackFile(a.Stack))))
			return nil
		},
	}
}

// readSecret prompts for a secret or reads it from standard input.
func (a commands) readSecret(name string) (string, error) {
	if a.Console.Interactive && name == privateKey {
		return "", exit.Usage(hint.Wrap(errors.New("a private key cannot be entered at a prompt"),
			"read it from a file with `ops secret set %s < FILE`", name))
	}
	return a.ReadSecret("Enter " + name + " for stack " + a.Stack + ":")
}
