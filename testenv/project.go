package testenv

import (
	"bytes"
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

// Labels that name the project of a machine or network. The path is for people. It does not
// identify a directory: two containers, each with its own mounts, may have different ones at the
// same path. So the directory's file and device numbers are compared too.
const (
	labelProject = "weir.project"
	labelInode   = "weir.project.inode"
)

// CheckOwner returns a ForeignError if the stack's machines or its network belong to another
// project than Project. It uses Stack, Project and KeysDir. Without a Project it checks nothing.
//
// Machines belong to the directory that they were made for, and to whoever has the key that they
// accept: a project that was moved takes that along. Machines of earlier versions have no label,
// so that the key alone decides.
func (s Spec) CheckOwner(ctx context.Context) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	return e.checkOwner(ctx, s)
}

// letIn has containers with a key that they accept. Their file takes a tenth of a second to read, and each machine asks.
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
	for _, c := range all {
		cacheKey := [2]string{c.ID, string(key)}
		if _, in := authorizedKeyCache.Load(cacheKey); in || sameProject(c.Labels, project) {
			continue
		}
		accepted, err := e.readFile(ctx, c.ID, "/"+authorizedKeysFile)
		switch {
		case errdefs.IsNotFound(err) && c.Labels[labelProject] == "": // it has never run, or is just being removed
		case err != nil && !errdefs.IsNotFound(err):
			return fmt.Errorf("see whose container %s is: %w", containerName(s.Stack, c.Labels[labelMachine]), err)
		case key == nil || !bytes.Contains(accepted, key):
			return s.foreign("container", containerName(s.Stack, c.Labels[labelMachine]), c.Labels, all)
		default:
			authorizedKeyCache.Store(cacheKey, true)
		}
	}
	if len(all) > 0 {
		return nil
	}
	n, err := e.findNetwork(ctx, networkName(s.Stack))
	if err != nil || n == nil || n.Labels[labelProject] == "" || sameProject(n.Labels, project) {
		return err
	}
	return s.foreign("network", n.Name, n.Labels, nil)
}

// Claim lets the project into the stack's machines, which then belong to it: for machines whose own project is
// lost. It returns a ForeignError where that is still there, and changes nothing else on the machines. It uses
// Stack, Project and KeysDir.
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
	if err := os.MkdirAll(s.KeysDir, 0o700); err != nil {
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

// clientKey returns the public key that the stack's machines accept, or nil if there is none yet.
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

// projectLabels returns the labels of what belongs to the project; none without a project.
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

// inode returns the device and file numbers of a directory, or "" if there is none.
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

// foreign returns the error about a container or network of another project.
func (s Spec) foreign(kind, name string, labels map[string]string, all []container.Summary) error {
	dir := labels[labelProject]
	e := &ForeignError{Kind: kind, Name: name, Reason: "belongs to the project in " + dir}
	_, err := os.Stat(dir)
	inaccessible := err != nil && !errors.Is(err, fs.ErrNotExist) // another user's, who may be at work on it
	if dir != "" && (inaccessible || inode(dir) == labels[labelInode]) {
		e.Project = dir
		e.Fix = fmt.Sprintf("use another stack here (bin/ops init NAME --containers 3), or remove this one there, with its data: bin/ops down --stack %s", s.Stack)
		return e
	}
	if dir == "" {
		e.Reason = "belongs to another project, which has its keys in .weir/" + s.Stack
	} else {
		e.Reason = "belongs to a project that was in " + dir
	}
	e.Fix = "work on it there, or use another stack here (bin/ops init NAME --containers 3)"
	if len(all) > 0 {
		e.Fix += "; if that project is lost, this takes the stack over, with its data: bin/ops up --claim"
	}
	e.Fix += "; and this removes it, with its data: " + s.removalCommand(all)
	return e
}

// removal returns the commands that remove the stack without its project.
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
