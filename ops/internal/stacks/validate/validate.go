// Package validate checks a stack file offline, and compares it with its version in a Git commit.
package validate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/parse"
	"weir/infra/stack/review"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

// Document is the result of checking a stack file.
type Document struct {
	// Stack is the name of the stack.
	Stack string `json:"stack"`
	// Valid is true if the stack file has no problems.
	Valid bool `json:"valid"`
	// Error is the reason that the command failed, including any problems.
	Error string `json:"error,omitempty"`
	// Problems lists the errors in the stack file.
	Problems []Problem `json:"problems,omitempty"`
	// Warnings lists the settings that are valid but probably a mistake.
	Warnings []Problem `json:"warnings,omitempty"`
	// Against is the value of --against.
	Against string `json:"against,omitempty"`
	// Commit is the commit that against refers to.
	Commit string `json:"commit,omitempty"`
	// Summary describes the changes since the commit. It is omitted without --against, and after an error.
	Summary *review.Summary `json:"summary,omitempty"`
}

// NeedingReview returns the number of changes that are not known to be harmless.
func (d Document) NeedingReview() (n int) {
	if d.Summary == nil {
		return 0
	}
	for _, change := range d.Summary.Differences {
		if change.NeedsReview() {
			n++
		}
	}
	return n
}

// Problem is an error or a warning.
type Problem struct {
	// File is the path of the file, relative to the project directory.
	File string `json:"file"`
	// Line is the line of the value, or of the enclosing section if the value is missing.
	Line int `json:"line,omitempty"`
	// Path identifies the value, such as machines[1].address.
	Path string `json:"path,omitempty"`
	// Message describes the problem and how to fix it.
	Message string `json:"message"`
}

func (p Problem) String() string {
	return table.Printable(p.File + ": " + problem.Problem{Path: p.Path, Line: p.Line, Message: p.Message}.String())
}

func problems(file string, list problem.List) (all []Problem) {
	for _, p := range list {
		all = append(all, Problem{File: cmp.Or(p.File, file), Line: p.Line, Path: p.Path, Message: p.Message})
	}
	return all
}

// Run checks a stack's file and, unless against is "", compares it with that Git ref. After an error, the document holds
// the partial result.
func Run(ctx context.Context, p drive.Project, name, against string) (Document, error) {
	d, file := Document{Stack: name, Against: against}, filepath.Base(p.StackFile(name))
	if declaredByProgram(p, name) {
		return d, exit.Usage(hint.Wrap(fmt.Errorf("the project's Pulumi program declares stack %s", name),
			"to check the program and see its changes, run pulumi preview --diff"))
	}
	read := func(file string) ([]byte, error) { return stackfile.Read(filepath.Join(p.Root, file)) }
	now, err := load(p, name, read, include.Dir(p.Root))
	if errors.Is(err, fs.ErrNotExist) {
		others, _ := p.Declared(name)
		return d, exit.Usage(hint.Wrap(fmt.Errorf("stack %s has no stack file (%s)%s", name, file, others), "select a stack with --stack"))
	}
	if err == nil {
		err = stackfile.Located(now.File, catalog.Unsafe(now.Config)).Err()
	}
	if invalid, ok := errors.AsType[*problem.Error](err); ok {
		d.Problems = problems(file, invalid.Problems)
	}
	if err != nil {
		return d, exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	d.Valid, d.Warnings = true, problems(file, stackfile.Located(now.File, catalog.Warnings(now.Config)))
	if against == "" {
		return d, nil
	}
	err = d.compare(ctx, p, now)
	return d, err
}

// declaredByProgram reports whether only the project's own program can declare the stack's cluster.
func declaredByProgram(p drive.Project, name string) bool {
	text, err := p.ReadStackFile(name)
	if err != nil || !p.HasOwnProgram() {
		return false // Run reports an unreadable file
	}
	_, declared, err := stackfile.WithoutCluster(text)
	return err == nil && !declared
}

// load parses a stack file from the project's files. Unlike its included files, it may be a symbolic link.
func load(
	p drive.Project, name string, read, included func(file string) ([]byte, error),
) (r review.Revision, err error) {
	if r.File, err = read(filepath.Base(p.StackFile(name))); err != nil {
		return review.Revision{}, err
	}
	src := config.Source{Stack: name, Root: p.Root, Home: "~", Offline: true, ReadIncluded: included}
	r.Config, err = parse.File(src, r.File)
	return r, err
}

func (d *Document) compare(ctx context.Context, p drive.Project, now review.Revision) error {
	ctx, cancel := context.WithTimeout(ctx, gitTimeout)
	defer cancel()
	base, err := openCommit(ctx, p.Root, d.Against)
	if err != nil {
		return exit.Usage(err)
	}
	defer base.close()
	d.Commit = base.id
	touched, err := base.touched(ctx)
	if err != nil {
		return err
	}
	was, err := load(p, d.Stack, base.ReadFile, base.ReadFile)
	invalid, isInvalid := errors.AsType[*problem.Error](err)
	switch file := filepath.Base(p.StackFile(d.Stack)); {
	case base.failure != nil:
		return base.failure
	case isInvalid: // not an error, because the change may be the one that fixes the file
		d.Summary = new(review.Incomparable(file, "the old version is invalid, so nothing was compared: "+invalid.Problems[0].String()))
	case err != nil:
		d.Summary = new(review.Incomparable(file, "the commit does not have this file, so nothing was compared; it declares a new cluster, or was moved"))
	default:
		d.Summary = new(review.Compare(was, now, touched))
	}
	return nil
}
