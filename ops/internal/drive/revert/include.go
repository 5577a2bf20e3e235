package revert

import (
	"context"
	"fmt"
	"slices"

	"weir/infra/stack/include"
)

// includeKey is the path of the list of included files. ops records their entries instead, so only an update by the
// Pulumi CLI leaves it in the history.
const includeKey = "include"

// parseIncluding flattens the configuration in a stack file and its included files, and returns the names of those.
func parseIncluding(text []byte, read func(name string) ([]byte, error)) (s settings, names []string, err error) {
	text, files, err := include.Flatten(text, read)
	if err != nil {
		return nil, nil, err
	}
	for _, file := range files {
		names = append(names, file.Name)
	}
	s, err = parseFile(text)
	return s, names, err
}

// reader returns a function that reads included files from a commit.
func (r *repository) reader(ctx context.Context, commit string) func(name string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		if !objectName.MatchString(commit) {
			return nil, fmt.Errorf("%q is not a commit", commit)
		}
		text, err := r.git(ctx, "-C", r.root, "cat-file", "blob", commit+":./"+name)
		return []byte(text), err
	}
}

// WithIncluded returns a configuration from the history with the entries of its included files, which it reads from a commit.
func WithIncluded(ctx context.Context, root, commit string, config []byte) ([]byte, error) {
	repo := &repository{dir: root, root: root}
	text, files, err := include.Flatten(fmt.Appendf(nil, `{"config": %s}`, config), repo.reader(ctx, commit))
	if err != nil || len(files) == 0 {
		return config, err
	}
	return configOf(text)
}

// isMissing reports whether a valid commit id is missing from this clone.
func (r *repository) isMissing(ctx context.Context, commit string) bool {
	if !objectName.MatchString(commit) {
		return false
	}
	_, err := r.git(ctx, "cat-file", "-e", commit)
	return err != nil
}

// resolveIncluded completes the updates that recorded only the names of their included files, from their commits. It
// drops an earlier update that cannot be completed. For the latest one, it returns a Revert if the commit was not
// fetched, and otherwise an error.
func (c *comparison) resolveIncluded(ctx context.Context) ([]Revert, error) {
	for i := len(c.updates) - 1; i >= 0; i-- {
		u := c.updates[i]
		if _, listed := c.applied[i][includeKey]; !listed {
			continue
		}
		applied, _, err := parseIncluding(fmt.Appendf(nil, `{"config": %s}`, u.Config), c.repo.reader(ctx, u.Commit))
		switch {
		case err == nil:
			c.applied[i] = applied
		case i > 0:
			c.updates, c.applied = slices.Delete(slices.Clone(c.updates), i, i+1), slices.Delete(c.applied, i, i+1)
		case c.repo.isMissing(ctx, u.Commit) && c.repo.reaches(ctx, u.Started) && ctx.Err() == nil: // a shallow clone lacks even its ancestors
			return []Revert{{"the included files may be outdated, because the applied commit is missing from this clone", u}}, nil
		default:
			return nil, fmt.Errorf("read the included files that the Pulumi CLI %v: %w", u, err)
		}
	}
	return nil, nil
}
