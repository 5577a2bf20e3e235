package drive

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"
	"go.yaml.in/yaml/v3"

	"weir/ops/internal/drive/statestore"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Move migrates the stack's state to another backend and writes the new URL into Pulumi.yaml. Because that file
// names a single backend, all other stacks in the current shared backend move too. States stored in the project
// stay there until they are moved explicitly. In a directory backend, the old state is renamed rather than
// deleted.
func (s *Stack) Move(ctx context.Context, to string) error {
	if _, declared := s.Project.Declared(s.Name); !declared && !s.Exists() {
		return s.noStackError()
	}
	if err := s.elsewhere(); err != nil {
		return err
	}
	if at, err := url.Parse(to); err != nil || at.Scheme == "" {
		return hint.Wrap(fmt.Errorf("invalid backend URL %q", to),
			"use a URL such as s3://bucket, gs://bucket, azblob://container, https://api.pulumi.com or file:///srv/states")
	}
	if s.Project.BackendURL(s.Name) == to && s.Project.backend() == "" {
		return s.Project.setBackend(to) // the backend was only set in the environment
	}
	if s.Project.BackendURL(s.Name) == to {
		return fmt.Errorf("the state of stack %s is already in %s", s.Name, to)
	}
	together, err := s.stacksToMove(ctx, to)
	if err != nil {
		return err
	}
	var left []statestore.Store
	for _, one := range together {
		release, err := one.Store.Lock(ctx)
		if err != nil {
			return err
		}
		defer release()
		if !one.Exists() {
			continue
		}
		if _, err := one.ensureSalt(ctx, false); err != nil {
			return err
		}
		if err := statestore.Copy(ctx, one.Store, s.Project.storeAt(to, one.Name, s.notify)); err != nil {
			return err
		}
		left = append(left, one.Store)
		if one != s {
			s.notify(fmt.Sprintf("also moving the state of stack %s, because %s sets one backend for all stacks", one.Name, projectFile))
		}
	}
	if err := s.Project.setBackend(to); err != nil {
		return err
	}
	for _, was := range left {
		if err := was.Leave(ctx, to); err != nil {
			return err
		}
	}
	return nil
}

// checkNotMoved returns an error if the state was moved but Pulumi.yaml does not name the new backend, for
// example on an older branch. Otherwise, ops up would start from an empty state.
func (s *Stack) checkNotMoved() error {
	file := s.Store.StateFile()
	if _, err := os.Stat(file + statestore.MovedSuffix); err != nil || s.Exists() {
		return nil
	}
	return fmt.Errorf("the state of stack %s was moved to another backend, but %s is out of date; run git pull, or rename %s to %s to use the old copy",
		s.Name, projectFile, file+statestore.MovedSuffix, filepath.Base(file))
}

// checkNotCompressed returns an error if the Pulumi CLI has compressed the state file. Otherwise, ops up would
// start from an empty state.
func (s *Stack) checkNotCompressed() error {
	for suffix, unpack := range map[string]string{".gz": "gunzip", ".zst": "unzstd --rm"} {
		file := s.Store.StateFile() + suffix
		if _, err := os.Stat(file); err == nil && !s.Exists() {
			return fmt.Errorf("the state of stack %s is compressed, which is not supported; unset PULUMI_DIY_BACKEND_GZIP and PULUMI_DIY_BACKEND_ZSTD, then run %s %s", s.Name, unpack, remote.Quote(file))
		}
	}
	return nil
}

// stacksToMove returns this stack and all other stacks in the current shared backend.
func (s *Stack) stacksToMove(ctx context.Context, to string) ([]*Stack, error) {
	all, shared := []*Stack{s}, cmp.Or(s.Project.backend(), s.Project.Environment.Backend)
	if shared == "" || shared == to {
		return all, nil
	}
	names, err := s.Project.storeAt(shared, s.Name, s.notify).Stacks(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if name == s.Name || s.Project.hasLocalState(name) {
			continue
		}
		one, err := New(s.Project, name, s.program, s.notify)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// setBackend writes the backend URL into Pulumi.yaml, preserving the rest of the file.
func (p Project) setBackend(to string) error {
	was := p.backend()
	if was == to {
		return nil
	}
	text, err := os.ReadFile(p.file())
	if err != nil {
		return err
	}
	if was != "" {
		text, err = replaceBackend(text, to)
	} else {
		var line []byte
		line, err = yaml.Marshal(map[string]any{"backend": map[string]string{"url": to}})
		text = append([]byte(strings.TrimRight(string(text), "\n")+"\n"), line...)
	}
	if err != nil {
		return err
	}
	return renameio.WriteFile(p.file(), text, 0o644, renameio.WithExistingPermissions(), renameio.WithTempDir(p.Root))
}

// replaceBackend replaces the backend URL in the contents of a project file.
func replaceBackend(text []byte, to string) ([]byte, error) {
	var project struct{ Backend struct{ URL yaml.Node } }
	if err := yaml.Unmarshal(text, &project); err != nil {
		return nil, err
	}
	url, lines := project.Backend.URL, strings.SplitAfter(string(text), "\n")
	line := lines[url.Line-1]
	before, rest := line[:url.Column-1], line[url.Column-1:]
	if !strings.Contains(rest, url.Value) {
		return nil, hint.Wrap(fmt.Errorf("cannot update %s automatically", projectFile), "set backend.url to %s manually", to)
	}
	lines[url.Line-1] = before + strings.Replace(rest, url.Value, to, 1)
	return []byte(strings.Join(lines, "")), nil
}
