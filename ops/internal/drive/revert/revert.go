// Package revert detects a stack file that is older than the stack, so that applying it would undo a later change.
//
// Commit ancestry is not enough for that. A squash or rebase replaces the commit that was applied, and a change is
// often applied before it is committed. Settings are therefore compared one by one: a setting is reverted if the
// stack file has an earlier applied value and the checkout has neither seen the update that changed it nor edited
// the setting since.
package revert

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/include"
)

// Update is an entry in a stack's history.
type Update struct {
	Started time.Time
	// Commit was checked out during the update. It is empty if the update ran outside a Git repository.
	Commit, Author string
	// Config is the applied configuration, as Pulumi stores it.
	Config json.RawMessage
	// Hidden lists the keys of the secrets that are omitted from Config. Message may hold their fingerprints; see [Message].
	Hidden  []string
	Message string
	// Local is true if the update ran in this checkout.
	Local bool
}

func (u Update) String() string {
	text := "applied at " + u.Started.UTC().Format(time.RFC3339)
	if u.Commit != "" {
		text += fmt.Sprintf(" from commit %.10s by %s", u.Commit, u.Author)
	}
	return text
}

// Revert is an applied change that the stack file would undo.
type Revert struct {
	// Change names the setting with its current and reverted values.
	Change string
	// Update made the change.
	Update Update
}

// ErrShallow indicates that a shallow clone cannot tell a deliberate revert from an outdated stack file.
var ErrShallow = errors.New("the stack file undoes an applied change, and this shallow clone has too little history to tell whether that is deliberate; run git fetch --unshallow")

// Find returns the applied changes that the stack file would undo, sorted by setting. history returns the stack's
// updates, newest first. If Git does not track the file, Find cannot tell and returns nothing. It returns ErrShallow
// if only older commits could tell. The included files are read from root, the project directory.
func Find(ctx context.Context, root, file string, history func() ([]Update, error)) ([]Revert, error) {
	repo := open(ctx, file)
	if repo == nil {
		return nil, ctx.Err()
	}
	updates, err := history()
	if err != nil || len(updates) == 0 {
		return nil, err
	}
	c := comparison{repo: repo, updates: updates}
	text, err := os.ReadFile(file)
	if err == nil {
		repo.root = root
		c.file, repo.included, err = parseIncluding(text, include.Dir(root))
	}
	if err != nil {
		return nil, err
	}
	for _, u := range updates {
		applied, err := parseJSON(u.Config)
		if err != nil {
			return nil, fmt.Errorf("parse the configuration %v: %w", u, err)
		}
		c.applied = append(c.applied, applied)
	}
	if reverts, err := c.resolveIncluded(ctx); reverts != nil || err != nil {
		return reverts, err
	}
	for i, u := range c.updates {
		c.applied[i].addHidden(u)
	}
	candidates := c.reverts(ctx)
	reverts := slices.DeleteFunc(slices.Clone(candidates), func(r Revert) bool { return !repo.reaches(ctx, r.Update.Started) })
	if err := ctx.Err(); err != nil { // a cancelled Git command looks like a missing commit
		return nil, err
	}
	if len(reverts) == 0 && len(candidates) > 0 {
		return nil, ErrShallow
	}
	return reverts, nil
}

// comparison holds the stack file and the configuration of each update, newest first.
type comparison struct {
	repo    *repository
	file    settings
	updates []Update
	applied []settings
}

func (c comparison) reverts(ctx context.Context) []Revert {
	paths := maps.Clone(c.applied[0])
	maps.Copy(paths, c.file)
	var all []Revert
	reported := map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if !c.file.differs(c.applied[0], path) || c.applied[0][path] == unknownSecret || within(path, reported) {
			continue
		}
		if update, ok := c.undoes(ctx, path); ok {
			all = append(all, Revert{describe(path, c.applied[0], c.file), update})
			reported[path] = c.file[path] == present || c.applied[0][path] == present
		}
	}
	return all
}

// within reports whether a path is inside one of the given sections.
func within(path string, sections map[string]bool) bool {
	for i, r := range path {
		if strings.ContainsRune(".[", r) && sections[path[:i]] {
			return true
		}
	}
	return false
}

// undoes returns the update that gave a setting its current value, and whether the stack file undoes it unknowingly.
func (c comparison) undoes(ctx context.Context, path string) (Update, bool) {
	current, i := c.applied[0], 0
	for i+1 < len(c.applied) && !c.applied[i+1].differs(current, path) {
		i++
	}
	update := c.updates[i]
	_, set := c.file[path]
	if set && !slices.ContainsFunc(c.applied[i+1:], func(earlier settings) bool { return !earlier.differs(c.file, path) }) {
		return update, false // a new value
	}
	if c.repo.contains(ctx, update.Commit) && (update.Local || !c.repo.at(ctx, update.Commit).differs(current, path)) {
		return update, false // the checkout has seen the change
	}
	edited := slices.ContainsFunc(c.repo.since(ctx, update.Started), func(commit string) bool {
		return c.repo.at(ctx, commit).differs(c.file, path)
	})
	return update, !edited
}
