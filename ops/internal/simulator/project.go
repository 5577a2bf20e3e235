package simulator

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/pulumi/pulumi/pkg/v3/secrets/passphrase"

	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
)

const (
	projectName = "weir"
	stackName   = "sim"
	workDir     = ".weir"
	// passphraseText protects nothing, because the simulator has no secrets.
	passphraseText = "simulated"
)

// salt is shared by all stacks, so that Pulumi derives only one key.
var salt = sync.OnceValue(func() string {
	generated, _, _ := passphrase.NewPassphraseSecretsManager(passphraseText) // the commands reject an empty salt
	return generated
})

// project holds the files in .weir by their paths in the project: the state, its history, the run logs and the records of
// the commands. It is replaced, never modified.
type project map[string][]byte

// write creates a directory with the project and a stack file. It prefers memory, because the commands sync their files.
func (p project) write(t *testing.T, file stackFile) string {
	dir, err := os.MkdirTemp("/dev/shm", "weir-simulator")
	if err != nil {
		dir, err = os.MkdirTemp("", "weir-simulator")
	}
	if err != nil {
		t.Fatal(err)
	}
	all := project{
		"Pulumi.yaml":                        []byte("name: " + projectName + "\nruntime: go\n"),
		"Pulumi." + stackName + ".yaml":      []byte(file.yaml()),
		filepath.Join(workDir, "passphrase"): []byte(passphraseText),
	}
	maps.Copy(all, p)
	for name, content := range all {
		path := filepath.Join(dir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// commit makes a project a Git repository, whose only commit has a stack file and precedes all updates. It leaves the current
// file in the working tree.
func commit(t *testing.T, dir string, committed, current stackFile) {
	file := "Pulumi." + stackName + ".yaml"
	err := os.WriteFile(filepath.Join(dir, file), []byte(committed.yaml()), 0o600)
	for _, args := range [][]string{{"init"}, {"add", file}, {"-c", "user.name=Operator", "-c", "user.email=operator@example.org", "commit", "--message=Declare the stack"}} {
		git := exec.Command("git", args...)
		git.Dir, git.Env = dir, []string{"GIT_CONFIG_NOSYSTEM=1", "GIT_COMMITTER_DATE=1999-12-01T00:00:00Z"}
		err = errors.Join(err, git.Run())
	}
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), []byte(current.yaml()), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// readProject reads the files of a command that may still be running. It omits the stack's lock, which would look alive
// because it names this process.
func readProject(dir string) project {
	p := project{}
	_ = filepath.WalkDir(filepath.Join(dir, workDir), func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil: // a temporary file has been renamed
		case e.Name() == "locks":
			return fs.SkipDir
		case !e.IsDir():
			if content, err := os.ReadFile(path); err == nil {
				p[path[len(dir)+1:]] = content
			}
		}
		return nil
	})
	return p
}

// state returns the stack's state between two commands.
func (s *session) state() state.State {
	parsed, _ := state.Parse(s.project[statestore.StateFile(filepath.Join(workDir, "state"), projectName, stackName)]) // a new stack has none
	return parsed
}
