package remotetest

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"weir/provision/remote"
)

// Runner is a fake remote.Runner that records scripts and returns canned results. It is safe for concurrent
// use.
type Runner struct {
	name string

	mu      sync.Mutex
	rules   []rule
	scripts []Recorded
}

var _ remote.Runner = (*Runner)(nil)

// Matcher reports whether a rule applies to a script.
type Matcher func(s remote.Script) bool

// Responder produces the result of a script. stdin is the script's complete input.
type Responder func(s remote.Script, stdin []byte) (remote.Result, error)

// Recorded is a script that was passed to Run, together with its input.
type Recorded struct {
	Step  string
	Text  string
	Root  bool
	Stdin []byte
}

type rule struct {
	match   Matcher
	respond Responder
}

// New returns a fake machine with the given name. Any script that matches no rule fails.
func New(name string) *Runner { return &Runner{name: name} }

// On adds a rule and returns r. The first matching rule wins.
func (r *Runner) On(match Matcher, answer Responder) *Runner {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rules = append(r.rules, rule{match, answer})
	return r
}

// Machine returns the name passed to New.
func (r *Runner) Machine() string { return r.name }

// Run reads all of the script's input, records the script and returns the result of the first matching rule.
// Like a real remote.Runner, it honors ctx, s.Limit and s.Line.
func (r *Runner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if err := ctx.Err(); err != nil {
		return remote.Result{}, r.failed(s, err)
	}
	stdin, err := readAll(s.Stdin)
	answer := r.record(s, stdin)
	switch {
	case err != nil:
		return remote.Result{}, r.failed(s, fmt.Errorf("standard input: %w", err))
	case answer == nil:
		return remote.Result{}, r.failed(s, fmt.Errorf("no rule of the fake machine matches this script:\n%s", s.Text))
	}
	result, err := answer(s, stdin)
	if err != nil {
		return remote.Result{}, r.annotate(s, err)
	}
	return r.deliver(s, result)
}

// Scripts returns the scripts run so far, oldest first.
func (r *Runner) Scripts() []Recorded {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]Recorded(nil), r.scripts...)
}

func (r *Runner) record(s remote.Script, stdin []byte) Responder {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scripts = append(r.scripts, Recorded{Step: s.Step, Text: s.Text, Root: s.Root, Stdin: stdin})
	for _, rule := range r.rules {
		if rule.match(s) {
			return rule.respond
		}
	}
	return nil
}

// deliver applies s.Limit and s.Line to the result's stdout.
func (r *Runner) deliver(s remote.Script, result remote.Result) (remote.Result, error) {
	limit := s.Limit
	if limit == 0 {
		limit = remote.DefaultLimit
	}
	if int64(len(result.Stdout)) > limit {
		return remote.Result{}, r.failed(s, &remote.LimitError{What: "standard output", Limit: limit})
	}
	if s.Line == nil {
		return result, nil
	}
	for line := range strings.Lines(string(result.Stdout)) {
		s.Line(strings.TrimSuffix(line, "\n"))
	}
	result.Stdout = nil
	return result, nil
}

// annotate fills in the machine name and the step on an error returned by an Answer.
func (r *Runner) annotate(s remote.Script, err error) error {
	switch e := err.(type) {
	case *remote.CommandError:
		own := *e
		own.Machine, own.Step = r.name, s.Step
		return &own
	case *remote.ConnectError:
		own := *e
		own.Machine = r.name
		return &own
	}
	return err
}

func (r *Runner) failed(s remote.Script, err error) error {
	return &remote.CommandError{Machine: r.name, Step: s.Step, ExitCode: -1, Err: err}
}

func readAll(r io.Reader) ([]byte, error) {
	if r == nil {
		return nil, nil
	}
	return io.ReadAll(r)
}
