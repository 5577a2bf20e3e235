package app

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/exit"
	"weir/provision/inventory"
	"weir/provision/remote"
)

// Consent has the flags that confirm a change.
type Consent struct {
	Yes, DryRun, Declared bool
}

// ConsentFlags adds --yes and --dry-run.
func ConsentFlags(c *cobra.Command) *Consent {
	var k Consent
	c.Flags().BoolVarP(&k.Yes, "yes", "y", false, "do not ask")
	c.Flags().BoolVar(&k.DryRun, "dry-run", false, "show what would change, and change nothing")
	return &k
}

// DeclaredFlag adds --although-declared.
func (k *Consent) DeclaredFlag(c *cobra.Command) {
	c.Flags().BoolVar(&k.Declared, "although-declared", false, "change a topic by hand although the stack declares it")
}

// ErrNothingChanged is the error of a command whose question was answered with no.
var ErrNothingChanged = errors.New("nothing was changed")

// Confirm asks for confirmation of a change. It returns false without an error for a dry run.
func (a *App) Confirm(k *Consent, what string) (bool, error) {
	switch {
	case k.DryRun:
		return false, nil
	case k.Yes:
		return true, nil
	case !a.Console.Interactive:
		return false, exit.Usage(fmt.Errorf("%s: there is no terminal to confirm on; pass --yes", what))
	}
	if run := a.RunInProgress(); run != "" {
		a.Console.Warn(run + ": this can be refused until it has ended")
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

// ConfirmDeclared asks for a second confirmation where the stack file declares the topic: a change
// by hand is drift.
func (a *App) ConfirmDeclared(k *Consent, c inventory.Cluster, topic, instead string) error {
	if !slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool { return t.Name == topic }) {
		return nil
	}
	text := fmt.Sprintf("the stack declares topic %s: %s", topic, instead)
	if k.Declared || k.DryRun {
		a.Console.Warn(text)
		return nil
	}
	if k.Yes || !a.Console.Interactive {
		return exit.Usage(errors.New(text + "; or pass --although-declared too"))
	}
	a.Console.Warn(text)
	answer, err := prompt(a, "By hand nevertheless? Type the topic's name:", a.Console.Ask)
	if err != nil {
		return err
	}
	if answer != topic {
		return ErrNothingChanged
	}
	return nil
}

// passphraseTries is the number of attempts.
const passphraseTries = 3

// Unlock asks for the passphrases of encrypted private keys that no agent holds. They go into the
// environment, for the engine and the provider, and into no file. Without a terminal it does
// nothing, and the connection fails with what is missing.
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
		answer, err := a.Console.AskHidden(fmt.Sprintf("Passphrase of %s:", Relative(file)))
		if err != nil {
			return err
		}
		if remote.Opens(file, answer) {
			return os.Setenv(remote.PassphraseVariable, answer)
		}
		a.Console.Note("that does not open it")
	}
	return exit.Usage(fmt.Errorf("%s was not opened; load it into an agent (ssh-add) and set ssh.agent, or set the secret weir:sshPassphrase", Relative(file)))
}
