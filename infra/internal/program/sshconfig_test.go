package program

import (
	"os"
	"path/filepath"
	"testing"

	"weir/infra/internal/config"
	"weir/infra/internal/parse"
	"weir/provision/remote"
)

const proxiedCluster = `{machines: [{name: a, address: db.invalid}], ssh: {config: ssh.cfg}, kafka: {}, zookeeper: {}}`

// proxiedProject returns a project whose ssh.cfg has a ProxyCommand, and the path of that file.
func proxiedProject(t *testing.T) (root, file string) {
	t.Setenv(remote.SSHConfigVariable, "")
	root = t.TempDir()
	file = filepath.Join(root, "ssh.cfg")
	if err := os.WriteFile(file, []byte("ProxyCommand false\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return root, file
}

func TestExportStackSSHConfig(t *testing.T) {
	root, file := proxiedProject(t)
	for _, step := range []struct{ config, want string }{
		{"", ""},
		{"{}", ""},
		{`{"cluster": "` + proxiedCluster + `"}`, file},
	} {
		t.Setenv("PULUMI_CONFIG", step.config)
		err := ExportStackSSHConfig(root)
		if got := os.Getenv(remote.SSHConfigVariable); err != nil || got != step.want {
			t.Errorf("%s: got %q, %v; want %q", step.config, got, err, step.want)
		}
	}
}

func TestExportSSHConfig_RejectsSecondFile(t *testing.T) {
	var clusters []config.Config
	for range 2 {
		root, _ := proxiedProject(t)
		c, err := parse.Cluster(config.Source{Stack: "prod", Root: root, Cluster: []byte(proxiedCluster)})
		if err != nil {
			t.Fatal(err)
		}
		clusters = append(clusters, c)
	}
	for range 2 {
		if err := ExportSSHConfig(clusters[0]); err != nil {
			t.Fatal(err)
		}
	}
	err := ExportSSHConfig(clusters[1])
	if got, want := os.Getenv(remote.SSHConfigVariable), clusters[0].SSH.Config; err == nil || got != want {
		t.Errorf("got %q, %v; want %q and an error", got, err, want)
	}
}
