package program

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/config"
	"weir/infra/internal/parse"
	"weir/provision/remote"
)

// ExportStackSSHConfig makes the stack file's ssh.config the source of this process's ProxyCommands. It is for a
// provider under the Pulumi CLI, whose requests may come from the state. The engine passes the current stack file's
// values in the environment, even if it runs no program. root is the project directory.
func ExportStackSSHConfig(root string) error {
	var values map[string]string
	if json.Unmarshal([]byte(os.Getenv(pulumi.EnvConfig)), &values) != nil {
		return nil // the engine has attached to this process instead of starting it
	}
	src := config.Source{Root: root, Cluster: []byte(values[config.KeyCluster]), Exists: config.Readable, Offline: true}
	src.Home, _ = os.UserHomeDir()  // without a home directory, a path with ~ cannot be read
	parsed, _ := parse.Cluster(src) // the program reports the problems
	if parsed.SSH.Config == "" {
		return nil
	}
	return os.Setenv(remote.SSHConfigVariable, parsed.SSH.Config)
}

// ExportSSHConfig is like ExportStackSSHConfig for a Cluster resource. It fails if the cluster needs a ProxyCommand and
// the process already has another file.
func ExportSSHConfig(c config.Config) error {
	proxied := func(m config.Machine) bool { return c.Host(c.Root, m).FirstHop().ProxyAlias != "" }
	if !slices.ContainsFunc(c.Machines, proxied) {
		return nil
	}
	if other := os.Getenv(remote.SSHConfigVariable); other != "" && !sameFile(other, c.SSH.Config) {
		return fmt.Errorf("ssh.config: a program's ProxyCommands must be in one file, but %s or another cluster names %s",
			remote.SSHConfigVariable, other)
	}
	return os.Setenv(remote.SSHConfigVariable, c.SSH.Config)
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
