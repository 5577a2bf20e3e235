package simulator

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

// terminal is the operator's side of a command's console. The console writes each message in one call.
type terminal struct {
	mu     sync.Mutex
	stdout bytes.Buffer
	// warnings holds all warnings, and those from index summarized on follow the summary of an update.
	warnings   []string
	summarized int
	// progress holds the other messages.
	progress []string
	// typed is the rest of the response to the last prompt. onPrompt, if set, runs while the operator reads one.
	typed    string
	onPrompt func()
}

// Write receives standard error. The operator confirms plans and drains. Rebalances and irreversible steps are declined,
// because they are separate actions of a scenario.
func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text, warns := strings.CutPrefix(strings.TrimSpace(string(p)), "warning: ")
	if t.typed = "no\n"; strings.HasPrefix(text, "Apply these changes") || strings.HasPrefix(text, "Drain ") {
		t.typed = "yes\n"
	}
	if warns && !strings.Contains(text, "insecureIgnoreHostKey") { // every command prints that one
		t.warnings = append(t.warnings, text)
	} else {
		t.progress = append(t.progress, text)
	}
	return len(p), nil
}

// Read is standard input.
func (t *terminal) Read(p []byte) (int, error) {
	if t.onPrompt != nil {
		t.onPrompt()
		t.onPrompt = nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	n := copy(p, t.typed)
	t.typed = t.typed[n:]
	return n, nil
}

// stdout is a terminal's standard output.
type stdout struct{ *terminal }

func (t stdout) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if bytes.HasPrefix(p, []byte("stack "+stackName+": ")) {
		t.summarized = len(t.warnings)
	}
	return t.stdout.Write(p)
}

// explain returns the text from which the operator learns why a command has failed.
func (t *terminal) explain(err error) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var code exit.Code
	switch {
	case errors.As(err, &code):
		return fmt.Sprintf("%s\n(exit code %d)", strings.Join(t.warnings[t.summarized:], "\n"), int(code))
	case errors.Is(err, app.ErrNothingChanged): // the reason precedes the declined prompt
		return strings.Join(t.progress[len(t.progress)-2:], "\n")
	}
	return hint.Message(err)
}
