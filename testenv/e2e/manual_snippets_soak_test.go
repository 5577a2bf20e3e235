//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// snippetProgram declares everything that the manual's fragments refer to. It ends within the inputs of a cluster.
const snippetProgram = `name: snippets
runtime: yaml
plugins: {providers: [{name: weir, path: /usr/lib/weir}]}
variables:
  login: {address: "${vm1.address}", container: true, privateKeyFile: "${pulumi.cwd}/key", knownHosts: "${pulumi.cwd}/known_hosts"}
  workers: [{machine: vm1, address: "${vm1.address}", connection: "${login}"}]
  brokers: [{machine: vm1, address: "${vm1.address}:9091", connection: "${login}"}]
  archiveToken: {fn::secret: token}
  key: {privateKeyOpenssh: {fn::secret: {fn::readFile: ./key}}}
  password: {result: {fn::secret: a-password-for-the-shop}}
resources:
  vm1:
    type: weir:Machine
    properties: {stack: e2e-snippets, machine: vm1, subnet: 172.30.204.0/24, address: 172.30.204.11, keysDir: "${pulumi.cwd}/keys"}
  vm2:
    type: weir:Machine
    properties: {stack: e2e-snippets, machine: vm2, subnet: 172.30.204.0/24, address: 172.30.204.12, keysDir: "${pulumi.cwd}/keys"}
  old:
    type: weir:Cluster
    properties:
      machines: [{name: old-1, address: "${vm1.ip}", instanceId: "${vm1.instanceId}", hostKey: "${vm1.hostKey}"}]
      ssh: {privateKeyFile: "${vm1.privateKeyFile}"}
      kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {}}
      users: {mirror: {read: ["*"]}}
  events:
    type: weir:Cluster
    properties:
      machines: [{name: new-1, address: "${vm2.ip}", instanceId: "${vm2.instanceId}", hostKey: "${vm2.hostKey}"}]
      kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {}}
      users: {shop: {read: ["*"]}}
`

var (
	fencedBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```")
	// pulumiYAML matches a resource's type or an interpolation. Stack files have neither.
	pulumiYAML = regexp.MustCompile(`type: "?weir:|\$\{[a-z]\w*[.}\[]`)
)

// programWith completes a snippet, which is a program, a map of resources, or some inputs of a cluster.
func programWith(snippet string) string {
	program, indent := snippetProgram, "      "
	if !strings.Contains(snippet, "sshPrivateKey") {
		program += indent + `ssh: {privateKeyFile: "${vm2.privateKeyFile}"}` + "\n"
	}
	switch {
	case strings.Contains(snippet, "runtime: yaml"):
		return snippet
	case strings.Contains(snippet, "type: weir:"):
		indent = "  "
	}
	return program + indent + strings.ReplaceAll(snippet, "\n", "\n"+indent)
}

func TestManual_YAMLSnippetsPreview_Soak(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(repositoryOf(t), "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, page := range append(pages, filepath.Join(repositoryOf(t), "README.md")) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for i, block := range fencedBlock.FindAllStringSubmatch(string(text), -1) {
			if block[1] != "" && block[1] != "yaml" || !pulumiYAML.MatchString(block[2]) {
				continue
			}
			count++
			t.Run(fmt.Sprintf("%s block %d", filepath.Base(page), i+1), func(t *testing.T) {
				s := withYAMLHost(t, inProject(t, "e2e-snippets", map[string]string{"Pulumi.yaml": programWith(block[2])}))
				s.shell(t, 0, "ssh-keygen -q -t ed25519 -N '' -f key && pulumi stack init "+s.stack)
				wantAll(t, s.shell(t, 0, "pulumi preview").stdout, "to create")
			})
		}
	}
	if want := 5; count < want {
		t.Errorf("got %d snippets, want at least %d", count, want)
	}
}
