package drive

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
)

// ErrElsewhere says that a stack was used on another computer, which has its state and its keys.
var ErrElsewhere = errors.New("this computer lacks the stack's state")

// copyThem says what to do about that.
const missingPassphraseHint = "copy .weir/passphrase from the computer that ran ops up last, or from your backup, after git pull; " +
	"if it is lost for good: ops secret reset, then ops up, which goes on with the cluster as it is"

var hasSalt = regexp.MustCompile(`(?m)^encryptionsalt:`)

// elsewhere returns ErrElsewhere, with what to do, if the stack file was used with a state that
// is not on this computer. A stack that was removed here needs no state; the logs of its runs
// show that.
func (s *Stack) elsewhere() error {
	text, err := os.ReadFile(s.Project.StackFile(s.Name))
	if err != nil || s.Exists() || !hasSalt.Match(text) {
		return nil // the file is the caller's to report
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

// lacksKeys is like elsewhere, but only if the passphrase is missing too: a new one would
// decrypt nothing. That of the user's environment is kept where it does.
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

// CheckPassphrase returns an error, with what to do, if the passphrase that is here does not open the secrets of the
// stack file and of the state, or is missing.
func (s *Stack) CheckPassphrase() error {
	if s.Project.usesExternalSecrets(s.Name) {
		return nil // another key opens them
	}
	file, _ := s.Project.encryption(s.Name) // what else is wrong with it is the engine's to report
	what := "stack file"
	if s.decrypts(file.EncryptionSalt) {
		if s.decrypts(s.stateSalt()) {
			return nil
		}
		what = "state"
	}
	return fmt.Errorf("stack %s: this computer lacks the passphrase of the %s: %s", s.Name, what, missingPassphraseHint)
}

// opens reports whether the passphrase opens secrets with this salt; it does where there are none.
func (s *Stack) decrypts(salt string) bool {
	if salt == "" {
		return true
	}
	_, err := s.Project.keys().Of(salt)
	return err == nil
}

// stateSalt returns the salt of the secrets in the stack's state; nothing where there are none.
func (s *Stack) stateSalt() string { return s.State().Secrets.State.Salt }
