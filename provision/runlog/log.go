package runlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/user"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Log takes the entries of one run. Its methods are safe for concurrent use,
// and do nothing on a nil Log: a run that cannot be logged goes on.
type Log struct {
	mu   sync.Mutex
	file *os.File
	now  func() time.Time
	mask mask
	err  error
}

// Open opens a log to append to it, and makes it where it is missing.
func Open(path string) (*Log, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("run log: %w", err)
	}
	return &Log{file: f, now: time.Now}, nil
}

// Path is the log's file.
func (l *Log) Path() string { return l.file.Name() }

// Hide masks secrets in all entries from now on. A text of several lines, as
// a key is, is masked line by line too.
func (l *Log) Hide(secrets ...string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mask.add(secrets)
}

// Write appends an entry, with the time. Close returns the error of an entry that could not
// be written: a full disk must not end a run.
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

// Close ends this process's part of the log, and says whether all was written.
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

// hold says for as long as this process has the log open that the run goes on.
// The kernel forgets it when the process ends, however it does.
func (l *Log) hold() error { return syscall.Flock(int(l.file.Fd()), syscall.LOCK_EX) }

// held says that the process which began the log still runs.
func held(f *os.File) bool {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// Me fills in who this process is run by, and where.
func (b Begin) WithCurrentProcess() Begin {
	b.Who, b.On, b.PID = "somebody", "an unknown computer", os.Getpid()
	if u, err := user.Current(); err == nil {
		b.Who = u.Username
	}
	if h, err := os.Hostname(); err == nil {
		b.On = h
	}
	return b
}

// Holder identifies this run to others while it holds a machine's lock.
func (b Begin) Holder() string { return fmt.Sprintf("%s on %s (process %d)", b.Who, b.On, b.PID) }

// shortest is the number of bytes that a secret must have to be masked: shorter ones would
// mask the log's own words, and are no secrets.
const minSecretLen = 4

// masked stands in the place of a secret.
const masked = "[secret]"

// mask replaces secrets in the values of JSON.
type mask struct {
	secrets  []string // the longest first: one may begin another
	replacer *strings.Replacer
}

func (m *mask) add(secrets []string) {
	for _, secret := range secrets {
		for _, text := range append(strings.Split(secret, "\n"), secret) {
			if text = strings.TrimSpace(text); len(text) >= minSecretLen && !slices.Contains(m.secrets, text) {
				m.secrets = append(m.secrets, text)
			}
		}
	}
	slices.SortFunc(m.secrets, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), strings.Compare(a, b)) })
	var pairs []string
	for _, s := range m.secrets {
		pairs = append(pairs, s, masked)
	}
	m.replacer = strings.NewReplacer(pairs...)
}

// jsonString matches a string in JSON, with the colon after it where it is a key.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(:?)`)

// apply masks what values hold; the keys are ours. Each value is replaced as
// the text that it is: in its JSON form a secret could begin inside an escape.
func (m *mask) apply(line []byte) []byte {
	if len(m.secrets) == 0 {
		return line
	}
	return jsonString.ReplaceAllFunc(line, func(quoted []byte) []byte {
		var text string
		if bytes.HasSuffix(quoted, []byte(":")) || json.Unmarshal(quoted, &text) != nil {
			return quoted
		}
		hidden := m.replacer.Replace(text)
		if hidden == text {
			return quoted
		}
		quoted, err := json.Marshal(hidden)
		if err != nil {
			return []byte(`"` + masked + `"`) // it never fails for a text
		}
		return quoted
	})
}

// Masker replaces secrets in texts that are no log, as Hide does in a log.
// It is not safe for concurrent use.
type Masker struct{ mask mask }

// Hide masks these secrets from now on, each line of a text of several too.
func (m *Masker) Hide(secrets ...string) { m.mask.add(secrets) }

// Text is a text with its secrets replaced.
func (m *Masker) Text(text string) string {
	if len(m.mask.secrets) == 0 {
		return text
	}
	return m.mask.replacer.Replace(text)
}

// JSON is a JSON text with the secrets in its strings replaced, whatever their
// form there.
func (m *Masker) JSON(text []byte) []byte { return m.mask.apply(text) }
