package secretref

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// readTimeout limits one command or file. It gives the user time to unlock a password manager.
const readTimeout = time.Minute

// Resolver reads each reference at most once, so that a password manager prompts once and a run applies the values
// that it planned. The zero value is ready to use. It is safe for concurrent use.
type Resolver struct {
	reading sync.Mutex // held while a source is read, because commands may prompt at the same terminal

	mu      sync.Mutex
	results map[Reference]result
	masker  runlog.Masker
}

type result struct {
	value string
	err   error
}

// ContextKey is the key under which a Pulumi program's context holds the *Resolver of the process that runs it.
type ContextKey struct{}

// Resolve returns the value of the secret with the given key. Commands run in the project directory root, and paths are
// relative to it.
func (r *Resolver) Resolve(ctx context.Context, root, key string, ref Reference) (string, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	res, known := r.lookUp(ref)
	if !known {
		res.value, res.err = r.read(ctx, root, ref)
		if ctx.Err() != nil {
			return "", fmt.Errorf("read secret %s: %w", key, context.Cause(ctx))
		}
		r.remember(ref, res)
	}
	if res.err == nil && isPassword(key) && strings.ContainsAny(res.value, "\r\n") {
		res.err = errors.New("the value has several lines, but a password must have only one")
	}
	if res.err != nil {
		return "", hint.Wrap(fmt.Errorf("cannot read secret %s from %s: %w", key, ref.describe(), res.err),
			"fix the source or the reference weir:%s in the stack file (docs/ssh.md#secret-references)", key)
	}
	return res.value, nil
}

// Cached returns the value of a reference that has been resolved, and otherwise "".
func (r *Resolver) Cached(ref Reference) string {
	res, _ := r.lookUp(ref)
	return res.value
}

// Masked returns text with all resolved values masked.
func (r *Resolver) Masked(text string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.masker.Text(text)
}

func (r *Resolver) lookUp(ref Reference) (result, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	res, known := r.results[ref]
	return res, known
}

func (r *Resolver) remember(ref Reference, res result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.results == nil {
		r.results = map[Reference]result{}
	}
	r.results[ref] = res
	r.masker.AddSecrets(res.value)
}

// describe names the source in a message. It omits a command line, which may contain an access token.
func (ref Reference) describe() string {
	switch ref.Kind {
	case Env:
		return "the environment variable " + ref.Source
	case File:
		return fmt.Sprintf("the file %q", ref.Source)
	}
	return "its command"
}

func (r *Resolver) read(ctx context.Context, root string, ref Reference) (_ string, err error) {
	ctx, cancel := timeout.LimitTo(ctx, readTimeout, "timed out after")
	defer cancel()
	var raw []byte
	switch ref.Kind {
	case Env:
		value, set := os.LookupEnv(ref.Source)
		if !set {
			return "", errors.New("the variable is not set")
		}
		raw = []byte(value)
	case File: // a named pipe blocks until it has a writer
		raw, err = timeout.Bounded(ctx, func() ([]byte, error) { return readFile(root, ref.Source) })
	default:
		raw, err = r.run(ctx, root, ref.Source)
	}
	if err != nil {
		return "", err
	}
	return Text(raw)
}

// readFile reads up to one byte more than a secret may have.
func readFile(root, path string) ([]byte, error) {
	if rest, inHome := strings.CutPrefix(path, "~/"); inHome {
		home, err := os.UserHomeDir()
		if err != nil {
			return nil, err
		}
		path = filepath.Join(home, rest)
	} else if !filepath.IsAbs(path) {
		path = filepath.Join(root, path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, MaxBytes+1))
}
