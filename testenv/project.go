package testenv

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
)

// Labels that identify the project that owns a machine or network. The path is for display and is not unique,
// because two containers with different mounts can have different directories at the same path. The directory's
// device and inode numbers are therefore compared as well.
const (
	labelProject = "weir.project"
	labelInode   = "weir.project.inode"
)

// CheckOwner returns a ForeignError if the stack's machines or network belong to a project other than
// s.Project. It uses only Stack, Project and KeysDir, and does nothing if Project is empty.
//
// A machine belongs to the directory it was created for, and also to any project that has an SSH key it
// accepts, so a project keeps its machines when it is moved. Machines created by earlier versions have no
// project label, so only the key is checked.
func (s Spec) CheckOwner(ctx context.Context) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	return e.checkOwner(ctx, s)
}

// authorizedKeyCache records the (container ID, key) pairs known to be authorized. Reading authorized_keys from
// a container takes about 100ms, and the check is repeated for every machine.
var authorizedKeyCache sync.Map

func (e *engine) checkOwner(ctx context.Context, s Spec) error {
	if s.Project == "" {
		return nil
	}
	project := s.projectLabels()
	key, err := s.clientKey()
	if err != nil {
		return err
	}
	all, err := e.containers(ctx, labelStack+"="+s.Stack)
	if err != nil {
		return err
	}
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, c := range all {
		if !sameProject(c.Labels, project) {
			wg.Go(func() { errs[i] = e.checkKey(ctx, s, key, c, all) })
		}
	}
	wg.Wait()
	if len(all) > 0 {
		return cmp.Or(errs...)
	}
	n, err := e.findNetwork(ctx, networkName(s.Stack))
	if err != nil || n == nil || n.Labels[labelProject] == "" || sameProject(n.Labels, project) {
		return err
	}
	return s.foreign("network", n.Name, n.Labels, nil)
}

// checkKey returns a ForeignError if container c, one of all the stack's containers, does not accept key.
func (e *engine) checkKey(ctx context.Context, s Spec, key []byte, c container.Summary, all []container.Summary) error {
	cacheKey, name := [2]string{c.ID, string(key)}, containerName(s.Stack, c.Labels[labelMachine])
	if _, in := authorizedKeyCache.Load(cacheKey); in {
		return nil
	}
	accepted, err := e.readFile(ctx, c.ID, "/"+authorizedKeysFile)
	switch {
	case errdefs.IsNotFound(err) && c.Labels[labelProject] == "": // the container has never run or is being removed
	case err != nil && !errdefs.IsNotFound(err):
		return fmt.Errorf("determine the owner of container %s: %w", name, err)
	case key == nil || !bytes.Contains(accepted, key):
		return s.foreign("container", name, c.Labels, all)
	default:
		authorizedKeyCache.Store(cacheKey, true)
	}
	return nil
}

// Claim takes ownership of the stack's machines by adding the project's key to their authorized_keys, and
// changes nothing else on them. It is meant for machines whose original project has been lost, and returns a
// ForeignError if that project still exists. It uses only Stack, Project and KeysDir.
func (s Spec) Claim(ctx context.Context) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	release, err := lock(ctx, "stack-"+s.Stack)
	if err != nil {
		return err
	}
	defer release()
	err = e.checkOwner(ctx, s)
	if foreign, is := errors.AsType[*ForeignError](err); !is || foreign.Project != "" {
		return err
	}
	if err := createKeysDir(s.KeysDir); err != nil {
		return err
	}
	key, err := ensureKey(filepath.Join(s.KeysDir, clientKeyFile), "weir-"+s.Stack)
	if err != nil {
		return err
	}
	all, err := e.containers(ctx, labelStack+"="+s.Stack)
	if err != nil {
		return err
	}
	for _, c := range all {
		accepted, err := e.readFile(ctx, c.ID, "/"+authorizedKeysFile)
		if err != nil && !errdefs.IsNotFound(err) {
			return err
		}
		if bytes.Contains(accepted, bytes.TrimSpace(key.authorized)) {
			continue
		}
		both := append(bytes.TrimLeft(accepted, "\n"), key.authorized...)
		if err := e.install(ctx, c.ID, []keyFile{{authorizedKeysFile, 0o600, 0, 0, both}}); err != nil {
			return err
		}
	}
	return nil
}

// clientKey returns the stack's public client key, or nil if it has not been generated yet.
func (s Spec) clientKey() ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(s.KeysDir, clientKeyFile+".pub"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if len(bytes.Fields(text)) < 2 {
		return nil, nil
	}
	return []byte(withoutComment(text)), nil
}

// projectLabels returns the labels that mark a container or network as belonging to s.Project, or nil if
// Project is empty.
func (s Spec) projectLabels() map[string]string {
	if s.Project == "" {
		return nil
	}
	dir, err := filepath.Abs(s.Project)
	if err != nil {
		dir = s.Project
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	}
	return map[string]string{labelProject: dir, labelInode: inode(dir)}
}

func sameProject(labels, project map[string]string) bool {
	return labels[labelProject] == project[labelProject] && labels[labelInode] == project[labelInode]
}

// inode returns the device and inode numbers of dir, or "" if it does not exist.
func inode(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	is, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return ""
	}
	return fmt.Sprintf("%d:%d", is.Dev, is.Ino)
}

// foreign returns a ForeignError for a container or network that belongs to another project.
func (s Spec) foreign(kind, name string, labels map[string]string, all []container.Summary) error {
	dir := labels[labelProject]
	e := &ForeignError{Kind: kind, Name: name, Reason: "belongs to the project in " + dir}
	_, err := os.Stat(dir)
	inaccessible := err != nil && !errors.Is(err, fs.ErrNotExist) // probably another user's project, which may still be in use
	if dir != "" && (inaccessible || inode(dir) == labels[labelInode]) {
		e.Project = dir
		e.Fix = fmt.Sprintf("manage it from that directory, or create a different stack here with `ops init NAME --containers 3`; "+
			"to delete it and its data, go to that directory and run `ops down --stack %s`", s.Stack)
		return e
	}
	if dir == "" {
		e.Reason = "belongs to another project, whose keys are in .weir/" + s.Stack
	} else {
		e.Reason = "belongs to a project that was previously in " + dir
	}
	e.Fix = "manage it from that project, or create a different stack here with `ops init NAME --containers 3`"
	if filepath.Dir(s.KeysDir) == s.Project { // a stack file's keys are below .weir, and ops cannot claim a program's machines
		e.Fix = "copy that project's keys to " + s.KeysDir + ", or give the machines another stack and subnet"
	} else if len(all) > 0 {
		e.Fix += "; if that project is lost, claim the stack and its data with `ops up --claim`"
	}
	e.Fix += "; to delete the stack and its data, run: " + s.removalCommand(all)
	return e
}

// removalCommand returns a shell command that removes the stack without needing its project directory.
func (s Spec) removalCommand(all []container.Summary) string {
	commands := "docker network rm " + networkName(s.Stack)
	if len(all) == 0 {
		return commands
	}
	var names []string
	for _, c := range all {
		names = append(names, containerName(s.Stack, c.Labels[labelMachine]))
	}
	slices.Sort(names)
	return "docker rm --force --volumes " + strings.Join(names, " ") + " && " + commands
}
