package runlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
	"unicode/utf8"
)

// Log writes the entries of one run. It is safe for concurrent use. Writing to a nil Log is a no-op, so that a
// run can continue if its log cannot be opened.
type Log struct {
	mu   sync.Mutex
	file *os.File
	now  func() time.Time
	mask mask
	err  error
}

// Open opens a log for appending, creating it if necessary.
func Open(path string) (*Log, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("run log: %w", err)
	}
	return &Log{file: f, now: time.Now}, nil
}

// Path returns the path of the log file.
func (l *Log) Path() string { return l.file.Name() }

// ID returns the id of the run, or "" for a nil Log.
func (l *Log) ID() string {
	if l == nil {
		return ""
	}
	return strings.TrimSuffix(filepath.Base(l.Path()), suffix)
}

// AddSecrets masks secrets in all subsequent entries. Each line of a multi-line secret, such as a private key, is
// also masked on its own.
func (l *Log) AddSecrets(secrets ...string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mask.add(secrets)
}

// Write timestamps and appends an entry. Write errors are deferred to Close, because a full disk must not abort
// a run.
func (l *Log) Write(e Entry) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.At.IsZero() {
		e.At = l.now().UTC().Truncate(time.Millisecond)
	}
	line, err := json.Marshal(e)
	if err == nil {
		_, err = l.file.Write(append(l.mask.apply(line), '\n'))
	}
	if l.err == nil {
		l.err = err
	}
}

// Close closes this process's handle on the log. It returns an error if any entry could not be written.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := errors.Join(l.err, l.file.Close()); err != nil {
		return fmt.Errorf("run log: %w", err)
	}
	return nil
}

// hold takes a file lock that marks the run as in progress while this process has the log open. The kernel
// releases the lock when the process exits for any reason.
func (l *Log) hold() error { return syscall.Flock(int(l.file.Fd()), syscall.LOCK_EX) }

// held reports whether the process that created the log is still running.
func held(f *os.File) bool {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// WithCurrentProcess returns b with the current user, host name and PID filled in.
func (b Begin) WithCurrentProcess() Begin {
	b.Who, b.On, b.PID = "an unknown user", "an unknown host", os.Getpid()
	if u, err := user.Current(); err == nil {
		b.Who = u.Username
	}
	if h, err := os.Hostname(); err == nil {
		b.On = h
	}
	return b
}

// Holder returns the description of this run that others see while it holds a machine's lock.
func (b Begin) Holder() string { return fmt.Sprintf("%s on %s (process %d)", b.Who, b.On, b.PID) }

// minSecretLen is the minimum length of a secret that is masked, in bytes. Shorter strings would match ordinary
// words in the log and are not real secrets anyway.
const minSecretLen = 4

// masked is the placeholder that replaces a secret.
const masked = "[secret]"

// mask replaces secrets in JSON string values.
type mask struct {
	secrets  []string // sorted longest first, because one secret may be a prefix of another
	replacer *strings.Replacer
}

func (m *mask) add(secrets []string) {
	known := len(m.secrets)
	for _, secret := range secrets {
		for _, text := range append(strings.Split(secret, "\n"), secret) {
			if text = strings.TrimSpace(text); len(text) >= minSecretLen && !slices.Contains(m.secrets, text) {
				m.secrets = append(m.secrets, text)
			}
		}
	}
	if len(m.secrets) == known {
		return
	}
	slices.SortFunc(m.secrets, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), strings.Compare(a, b)) })
	var pairs []string
	for _, s := range m.secrets {
		pairs = append(pairs, s, masked)
	}
	m.replacer = strings.NewReplacer(pairs...)
}

// apply masks secrets in string values and leaves keys unchanged. It decodes each value first, because in the
// encoded form a match could start inside an escape sequence.
func (m *mask) apply(line []byte) []byte {
	if len(m.secrets) == 0 {
		return line
	}
	out := make([]byte, 0, len(line)+1)
	for {
		start, end := nextString(line)
		if end < 0 {
			return append(out, line...)
		}
		quoted := line[start:end]
		if !bytes.HasPrefix(line[end:], []byte(":")) {
			quoted = m.applyToString(quoted)
		}
		out, line = append(append(out, line[:start]...), quoted...), line[end:]
	}
}

// nextString returns the bounds of the first JSON string in text, with its quotes. end is -1 if text has no string.
func nextString(text []byte) (start, end int) {
	start = bytes.IndexByte(text, '"')
	for i := start + 1; start >= 0 && i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return start, i + 1
		}
	}
	return start, -1
}

func (m *mask) applyToString(quoted []byte) []byte {
	text := string(quoted[1 : len(quoted)-1])
	if encoded := strings.Contains(text, `\`) || !utf8.ValidString(text); encoded && json.Unmarshal(quoted, &text) != nil {
		return quoted
	}
	hidden := m.replacer.Replace(text)
	if hidden == text {
		return quoted
	}
	quoted, err := json.Marshal(hidden)
	if err != nil {
		return []byte(`"` + masked + `"`) // unreachable: marshaling a string cannot fail
	}
	return quoted
}

// Masker masks secrets in arbitrary text in the same way as Log.Hide. It is not safe for concurrent use.
type Masker struct{ mask mask }

// AddSecrets adds secrets to mask. Each line of a multi-line secret is also masked on its own.
func (m *Masker) AddSecrets(secrets ...string) { m.mask.add(secrets) }

// Text returns text with its secrets masked.
func (m *Masker) Text(text string) string {
	if len(m.mask.secrets) == 0 {
		return text
	}
	return m.mask.replacer.Replace(text)
}

// JSON returns a JSON document with the secrets in its string values masked, regardless of how they are
// escaped.
func (m *Masker) JSON(text []byte) []byte { return m.mask.apply(text) }
