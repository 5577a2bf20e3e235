package stack_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
)

// referencingCluster has a key file, so it does not need the secret sshPrivateKey.
const referencingCluster = `{"machines": [{"name": "a", "address": "10.0.0.1"}], "ssh": {"privateKeyFile": "key", "insecureIgnoreHostKey": true},
	"kafka": {"mode": "kraft", "tls": {}, "security": {}}, "users": {"shop": {}}}`

func TestProgram_ResolvesReferences(t *testing.T) {
	const failing = `{"command": "exit 1"}`
	for _, c := range []struct {
		name, password string
		encrypted      bool
		want, wantErr  string
	}{
		{name: "file", password: `{"file": "key"}`, want: "from the file"},
		{name: "command", password: `{"command": "tr a-z A-Z <key"}`, want: "FROM THE FILE"},
		{name: "encrypted value that looks like a reference", password: failing, encrypted: true, want: failing},
		{name: "failing command", password: failing, wantErr: "cannot read secret password.shop from its command: exit status 1"},
		{name: "misspelled kind", password: `{"fil": "key"}`, wantErr: "weir:password.shop: unknown kind of reference; did you mean file?"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			if err := os.WriteFile(filepath.Join(root, "key"), []byte("from the file\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			d := clusterRun{children: map[string]pulumi.MockResourceArgs{}}
			err := pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
				info.Config = map[string]string{
					"weir:cluster": referencingCluster, "weir:password.shop": c.password,
					"weir:sshPrivateKey": failing, "weir:password.undeclared": failing, "weir:connect.unused": failing,
				}
				if info.DryRun = true; c.encrypted {
					info.ConfigSecretKeys = []string{"weir:password.shop"}
				}
			})
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) || len(d.children) > 0 {
					t.Fatalf("got %v with %d resources, want %q and none", err, len(d.children), c.wantErr)
				}
				return
			}
			got := resource.FromResourcePropertyMap(d.children["weir:index:User shop"].Inputs).Get("password")
			if err != nil || !got.Equals(property.New(c.want).WithSecret(true)) {
				t.Errorf("got the password %#v, %v; want the secret %q", got, err, c.want)
			}
		})
	}
}
