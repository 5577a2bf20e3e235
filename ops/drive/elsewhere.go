package drive

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
)

// ErrElsewhere indicates that the stack's state and keys are on another host.
var ErrElsewhere = errors.New("this computer lacks the stack's state")

// missingPassphraseHint explains how to recover from a missing passphrase.
const missingPassphraseHint = "copy .weir/passphrase from the computer that ran ops up last, or from your backup, after git pull; " +
	"if it is lost for good: ops secret reset, then ops up, which goes on with the cluster as it is"

var hasSalt = regexp.MustCompile(`(?m)^encryptionsalt:`)

// elsewhere returns ErrElsewhere, with a hint, if the stack file has been used with a state that is not on this
// host. A stack that was removed locally has no state either, but can be recognized by its run logs.
func (s *Stack) elsewhere() error {
	text, err := os.ReadFile(s.Project.StackFile(s.Name))
	if err != nil || s.Exists() || !hasSalt.Match(text) {
		return nil // the caller reports an unreadable stack file
	}
	if _, err := os.Stat(string(s.Project.Runs(s.Name))); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	next := missingPassphraseHint
	if _, err := os.Stat(s.Project.PassphraseFile()); err == nil && s.CheckPassphrase() == nil {
		next = "bin/ops up --stack " + s.Name + " makes a new one from what the machines have"
	}
	return fmt.Errorf("stack %s: %w (%w): %s", s.Name, ErrElsewhere, ErrNoStack, next)
}

// checkKeys is like elsewhere, but only fails if the passphrase file is missing too, because a newly generated
// passphrase could not decrypt anything. A passphrase from the environment is saved if it decrypts the stack's
// secrets.
func (s *Stack) checkKeys() error {
	if _, err := os.Stat(s.Project.PassphraseFile()); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if file, _ := s.Project.encryption(s.Name); s.Project.Environment.Passphrase != "" && file.EncryptionSalt+s.stateSalt() != "" {
		if err := s.Project.Prepare(); err != nil {
			return err
		}
		err := s.CheckPassphrase()
		if err != nil {
			_ = os.Remove(s.Project.PassphraseFile())
			return fmt.Errorf("PULUMI_CONFIG_PASSPHRASE has another passphrase than the stack's: %w", err)
		}
		return nil
	}
	if s.stateSalt() != "" {
		return s.CheckPassphrase()
	}
	return s.elsewhere()
}

// CheckPassphrase returns an error with a hint if the local passphrase is missing, or cannot decrypt the
// secrets in the stack file and the state.
func (s *Stack) CheckPassphrase() error {
	if s.Project.usesExternalSecrets(s.Name) {
		return nil // the stack uses another secrets provider
	}
	file, _ := s.Project.encryption(s.Name) // the engine reports other problems with the file
	what := "stack file"
	if s.decrypts(file.EncryptionSalt) {
		if s.decrypts(s.stateSalt()) {
			return nil
		}
		what = "state"
	}
	return fmt.Errorf("stack %s: this computer lacks the passphrase of the %s: %s", s.Name, what, missingPassphraseHint)
}

// decrypts reports whether the passphrase matches the salt. It is true for an empty salt, which means that
// there are no secrets.
func (s *Stack) decrypts(salt string) bool {
	if salt == "" {
		return true
	}
	_, err := s.Project.keys().Of(salt)
	return err == nil
}

// stateSalt returns the encryption salt in the stack's state, or "".
func (s *Stack) stateSalt() string { return s.State().Secrets.State.Salt }
