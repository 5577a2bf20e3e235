package drive

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/drive/engine"
	"weir/provision/message/hint"
)

// ErrElsewhere indicates that the stack's state and keys are on another host.
var ErrElsewhere = errors.New("its state is on another host")

// missingPassphraseHint explains how to recover from a missing passphrase.
const missingPassphraseHint = "set PULUMI_CONFIG_PASSPHRASE, or run git pull, then copy .weir/passphrase from a backup or from " +
	"the host that last ran `ops up`; if the passphrase " +
	"is permanently lost, run `ops secret reset` and then `ops up`, which keeps the existing cluster"

// wrongPassphraseHint applies if the passphrase file belongs to other stacks of the project.
const wrongPassphraseHint = "set PULUMI_CONFIG_PASSPHRASE to this stack's passphrase, and keep .weir/passphrase, " +
	"which other stacks may need (docs/ssh.md#the-passphrase)"

var hasSalt = regexp.MustCompile(`(?m)^encryptionsalt:`)

// elsewhere returns ErrElsewhere, with a hint, if the stack file has been used with a state that is not on this
// host. A stack that was removed locally has no state either, but can be recognized by its run logs.
func (s *Stack) elsewhere() error {
	text, err := s.Project.ReadStackFile(s.Name)
	if err != nil || s.Exists() || !hasSalt.Match(text) {
		return nil // the caller reports an unreadable stack file
	}
	if _, err := os.Stat(string(s.Project.Runs(s.Name))); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	next := missingPassphraseHint
	if _, err := os.Stat(s.Project.PassphraseFile()); err == nil && s.CheckPassphrase() == nil {
		next = "to rebuild the state from the machines, run `ops up --stack " + s.Name + "`"
	}
	if s.Project.HasOwnProgram() {
		next = "set PULUMI_BACKEND_URL to the backend that pulumi whoami --verbose shows"
	}
	return fmt.Errorf("stack %[1]s %[3]w on this host because %[2]w; %[4]s", s.Name, ErrElsewhere, ErrNoStack, next)
}

// checkKeys fails if the passphrase file is missing and the stack is encrypted, because a newly generated passphrase
// could not decrypt anything. A passphrase from the environment is saved if it decrypts the stack's secrets.
func (s *Stack) checkKeys() error {
	if s.Project.hasPassphraseFile() {
		return nil
	}
	if len(s.Project.salts(s.Name)) == 0 {
		return s.elsewhere()
	}
	passphrase, err := s.Project.Environment.Passphrase()
	if err != nil {
		return err
	}
	if passphrase == "" {
		if err := s.elsewhere(); err != nil {
			return err
		}
		return s.CheckPassphrase()
	}
	if err := s.CheckPassphrase(); err != nil {
		return fmt.Errorf("PULUMI_CONFIG_PASSPHRASE does not match the stack's passphrase: %w", err)
	}
	return s.Project.Prepare()
}

func (p Project) hasPassphraseFile() bool {
	_, err := os.Stat(p.PassphraseFile())
	return !errors.Is(err, fs.ErrNotExist)
}

// salts returns the distinct salts of a stack's file and state. It is empty unless a passphrase encrypts the stack.
func (p Project) salts(stack string) []string {
	if p.usesExternalSecrets(stack) {
		return nil
	}
	file, _ := p.encryption(stack) // the engine reports an unreadable stack file
	salts := []string{file.EncryptionSalt, p.State(stack).Secrets.State.Salt}
	return slices.Compact(slices.DeleteFunc(salts, func(salt string) bool { return salt == "" }))
}

// savedPassphrase returns the contents of the passphrase file.
func (p Project) savedPassphrase() (string, error) {
	text, err := os.ReadFile(p.PassphraseFile())
	return strings.TrimSpace(string(text)), err
}

// overridingPassphrase returns the passphrase from the environment if it differs from the saved one and decrypts the
// stack. Otherwise, it returns "".
func (p Project) overridingPassphrase(stack string) string {
	saved, err := p.savedPassphrase()
	if err != nil {
		return ""
	}
	passphrase, _ := p.Environment.Passphrase() // an unreadable file overrides nothing
	if passphrase == "" || passphrase == saved {
		return ""
	}
	if !slices.ContainsFunc(p.salts(stack), func(salt string) bool { return engine.Matches(passphrase, salt) }) {
		return ""
	}
	return passphrase
}

// ShellEnvironment holds the changes that make a shell's Pulumi CLI operate on a stack.
type ShellEnvironment struct {
	Unset []string
	Set   []Variable
	// Warning is not nil if no known passphrase decrypts the stack.
	Warning error
}

// PrepareShell creates the files that the Pulumi CLI needs, and returns its environment. It generates no passphrase
// for a stack that is already encrypted, and selects the passphrase file only if that decrypts the stack.
func (p Project) PrepareShell(stack string) (ShellEnvironment, error) {
	if err := p.prepareDirs(); err != nil {
		return ShellEnvironment{}, err
	}
	salts := p.salts(stack)
	decrypts := func(passphrase string) bool {
		return !slices.ContainsFunc(salts, func(salt string) bool { return !engine.Matches(passphrase, salt) })
	}
	// A passphrase exported for another project would take precedence over the file.
	withFile := ShellEnvironment{Unset: []string{passphraseVariable}, Set: p.Shared(stack)}
	saved, err := p.savedPassphrase()
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		return ShellEnvironment{}, err
	}
	if !missing && decrypts(saved) {
		return withFile, nil
	}
	passphrase, err := p.Environment.Passphrase()
	if err != nil {
		return ShellEnvironment{}, err
	}
	usable := len(salts) == 0 || (passphrase != "" && decrypts(passphrase))
	if missing && usable {
		return withFile, p.ensurePassphrase()
	}
	env := ShellEnvironment{Set: []Variable{{Name: backendVariable, Value: p.BackendURL(stack)}}}
	if p.Environment.passphraseFile == "" { // an earlier run may have exported it
		env.Unset = []string{passphraseFileVariable}
	}
	switch {
	case usable:
	case missing:
		env.Warning = hint.Wrap(fmt.Errorf("stack %s is already encrypted, and this host does not have its passphrase", stack),
			"set PULUMI_CONFIG_PASSPHRASE, or copy .weir/passphrase from a teammate or a backup")
	default:
		env.Warning = p.wrongPassphrase(stack)
	}
	return env, nil
}

func (p Project) wrongPassphrase(stack string) error {
	return hint.Wrap(fmt.Errorf("%s does not decrypt stack %s", p.PassphraseFile(), stack), wrongPassphraseHint)
}

// PrepareKeys prepares the project for decrypting the state of an existing stack, as the first run in a new clone does.
func (s *Stack) PrepareKeys() error {
	if err := s.checkKeys(); err != nil || !s.Exists() {
		return err
	}
	return s.Project.Prepare()
}

// CheckPassphrase returns an error with a hint if the local passphrase is missing, or cannot decrypt the
// secrets in the stack file and the state.
func (s *Stack) CheckPassphrase() error {
	if s.Project.usesExternalSecrets(s.Name) {
		return nil // the stack uses another secrets provider
	}
	file, _ := s.Project.encryption(s.Name) // the engine reports other problems with the file
	if s.decrypts(file.EncryptionSalt) && s.decrypts(s.stateSalt()) {
		return nil
	}
	if s.Project.hasPassphraseFile() {
		return s.Project.wrongPassphrase(s.Name)
	}
	return fmt.Errorf("stack %s: this host does not have the passphrase that decrypts it; %s",
		s.Name, missingPassphraseHint)
}

// decrypts reports whether the passphrase matches the salt. It is true for an empty salt, which means that
// there are no secrets.
func (s *Stack) decrypts(salt string) bool {
	if salt == "" {
		return true
	}
	_, err := s.keys().ManagerFor(salt)
	return err == nil
}

// stateSalt returns the encryption salt in the stack's state, or "".
func (s *Stack) stateSalt() string { return s.State().Secrets.State.Salt }
