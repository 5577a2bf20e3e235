package docs

import (
	"encoding/json"
	"strings"
	"testing"
)

// Only Pulumi's own language host can run `pulumi install`, so this test compares the route with the provider's schema.
func TestStarter_RouteMatchesProvider(t *testing.T) {
	var schema struct {
		Name, Version string
		Language      struct {
			Go struct{ ImportBasePath string }
		}
	}
	if err := json.Unmarshal([]byte(read(t, "../infra/provider/schema.json")), &schema); err != nil {
		t.Fatal(err)
	}
	install := "pulumi plugin install resource " + schema.Name + " " + schema.Version + " --file "
	reference := schema.Name + "@" + schema.Version
	sdk := schema.Language.Go.ImportBasePath
	for file, wanted := range map[string][]string{
		"pulumi-cluster.md":            {install, "pulumi package add " + reference, "The SDK is `" + sdk + "`"},
		"examples/starter/README.md":   {install},
		"examples/starter/Pulumi.yaml": {reference, "refresh: always"},
		"examples/starter/main.go":     {`"` + sdk + `"`},
	} {
		for _, want := range wanted {
			if !strings.Contains(read(t, file), want) {
				t.Errorf("%s: got no %q", file, want)
			}
		}
	}

	const maxCommands = 6
	commands := fence.FindString(read(t, "pulumi-cluster.md"))
	if got := strings.Count(commands, "\n") - 1; got > maxCommands {
		t.Errorf("got %d commands, want at most %d:\n%s", got, maxCommands, commands)
	}
	// Without the plugin, pulumi install searches the public registry.
	before, _, found := strings.Cut(commands, "pulumi install")
	if !found || !strings.Contains(before, install) {
		t.Errorf("got\n%s\nwant the plugin's installation before pulumi install", commands)
	}
}
