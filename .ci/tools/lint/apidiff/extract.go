package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// stub is the local replacement for a dependency of Pulumi's SDK.
const stub = "infra/bubbletea"

// extract writes the files of a commit in the repository at root to dir.
func extract(root, commit, dir string) error {
	if _, err := run(root, nil, "git", "cat-file", "-e", commit+"^{commit}"); err != nil {
		return missing(root, commit, err)
	}
	archive, err := run(root, nil, "git", "archive", commit)
	if err != nil {
		return err
	}
	if _, err := run(dir, archive, "tar", "-xf", "-"); err != nil {
		return err
	}
	return copyDependencies(root, dir)
}

// copyDependencies gives the module in dir the requirements and the stub of the one at root. Otherwise an upgrade of
// a library, or any edit to the stub, would compile Pulumi's SDK a second time.
func copyDependencies(root, dir string) error {
	if _, err := run(root, nil, "cp", "go.mod", "go.sum", dir); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(dir, stub)); err != nil {
		return err
	}
	return os.CopyFS(filepath.Join(dir, stub), os.DirFS(filepath.Join(root, stub)))
}

// missing explains why Git cannot find a commit.
func missing(root, commit string, cause error) error {
	shallow, _ := run(root, nil, "git", "rev-parse", "--is-shallow-repository") // on failure, cause is reported below
	if string(bytes.TrimSpace(shallow)) == "true" {
		return fmt.Errorf("the released commit %.8s is not in this shallow clone\nhint: run `git fetch --unshallow`", commit)
	}
	return fmt.Errorf("cannot find the released commit %.8s: %w\nhint: use a Git clone with the full history", commit, cause)
}

// run runs a command in dir and returns its standard output.
func run(dir string, stdin []byte, name string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stdin, cmd.Stderr = dir, bytes.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}
