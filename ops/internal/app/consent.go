package app

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/exit"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Consent holds the flags that confirm a change.
type Consent struct {
	Yes, DryRun, Declared, DeleteData bool
}

// ConsentFlags adds the --yes and --dry-run flags to c.
func ConsentFlags(c *cobra.Command) *Consent {
	var k Consent
	c.Flags().BoolVarP(&k.Yes, "yes", "y", false, "skip the confirmation prompt")
	c.Flags().BoolVar(&k.DryRun, "dry-run", false, "show the changes without applying them")
	return &k
}

// DeclaredFlag adds the --allow-declared flag to c.
func (k *Consent) DeclaredFlag(c *cobra.Command) {
	c.Flags().BoolVar(&k.Declared, "allow-declared", false, "allow a manual change to a topic that is declared in the stack file")
}

// ExpiryFlag adds the --yes-delete-data flag, which implies --yes, to a command that changes settings.
func (k *Consent) ExpiryFlag(c *cobra.Command) {
	k.DeleteDataFlag(c, "skip the confirmation prompt and let records expire")
}

// DeleteDataFlag adds the --yes-delete-data flag, which implies --yes. Every command that can delete records accepts it.
func (k *Consent) DeleteDataFlag(c *cobra.Command, usage string) {
	c.Flags().BoolVar(&k.DeleteData, "yes-delete-data", false, usage)
	c.PreRun = func(*cobra.Command, []string) { k.Yes = k.Yes || k.DeleteData }
}

// ErrNothingChanged is returned when the user declines a confirmation prompt.
var ErrNothingChanged = errors.New("no changes were made")

// Confirm prompts the user to confirm a change. In a dry run, it returns false and no error.
func (a *App) Confirm(k *Consent, what string) (bool, error) {
	if a.IsClient() {
		a.Console.Note(uncheckedWithoutStack)
	}
	switch {
	case k.DryRun:
		return false, nil
	case k.Yes:
		return true, nil
	case !a.Console.Interactive:
		return false, exit.Usage(hint.Wrap(fmt.Errorf("%s: confirmation is required, but stdin is not a terminal", what),
			"pass --yes to confirm"))
	}
	if run := a.RunInProgress(); run != "" {
		a.Console.Warn(run + "; this change may be rejected until it finishes")
	}
	yes, err := prompt(a, upperFirst(what)+"?", a.Console.Confirm)
	if err != nil {
		return false, err
	}
	if !yes {
		return false, ErrNothingChanged
	}
	return true, nil
}

func upperFirst(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// ConfirmDeclared requires an extra confirmation if the topic is declared in the stack file, because a manual
// change would cause drift.
func (a *App) ConfirmDeclared(k *Consent, c inventory.Cluster, topic, instead string) error {
	if !slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool { return t.Name == topic }) {
		return nil
	}
	text := fmt.Sprintf("topic %s is declared in the stack file; %s", topic, instead)
	if k.Declared || k.DryRun {
		a.Console.Warn(text)
		return nil
	}
	if k.Yes || !a.Console.Interactive {
		return exit.Usage(hint.Wrap(fmt.Errorf("%s", text), "to make the change manually anyway, add --allow-declared"))
	}
	a.Console.Warn(text)
	answer, err := prompt(a, "Type the topic name to make the change manually anyway:", a.Console.Prompt)
	if err != nil {
		return err
	}
	if answer != topic {
		return ErrNothingChanged
	}
	return nil
}

// passphraseTries is the number of attempts that the user gets to enter a passphrase.
const passphraseTries = 3

// Unlock prompts for the passphrases of encrypted private keys that are not loaded in an SSH agent. It passes
// them to the engine and the provider through the environment, and never writes them to disk. Without a
// terminal it does nothing, and the connection later fails with an explanatory error.
func (a *App) Unlock(machines []inventory.Machine) error {
	if !a.Console.Interactive {
		return nil
	}
	for _, m := range machines {
		if file := m.Host.NeedsPassphrase(); file != "" {
			if err := a.askPassphrase(file); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *App) askPassphrase(file string) error {
	for range passphraseTries {
		answer, err := a.Console.PromptHidden(fmt.Sprintf("Enter passphrase for %s:", Relative(file)))
		if err != nil {
			return err
		}
		if remote.PassphraseDecrypts(file, answer) {
			return os.Setenv(remote.PassphraseVariable, answer)
		}
		a.Console.Note("incorrect passphrase")
	}
	return exit.Usage(hint.Wrap(fmt.Errorf("cannot decrypt private key %s", Relative(file)),
		"add it to an SSH agent with ssh-add and set ssh.agent, or set the secret weir:sshPassphrase"))
}
