package program

import (
	"encoding/json"
	"os"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

// StackSSHConfig returns the path of the current stack file's ssh.config, or "". It is for a provider under the Pulumi
// CLI, which passes the stack file's values in the environment even if it runs no program. root is the project
// directory.
func StackSSHConfig(root string) string {
	var values map[string]string
	if json.Unmarshal([]byte(os.Getenv(pulumi.EnvConfig)), &values) != nil {
		return "" // the engine has attached to this process instead of starting it
	}
	src := config.Source{Root: root, Cluster: []byte(values[config.KeyCluster]), Exists: config.Readable, Offline: true}
	src.Home, _ = os.UserHomeDir()  // without a home directory, a path with ~ cannot be read
	parsed, _ := parse.Cluster(src) // the program reports the problems
	return parsed.SSH.Config
}
