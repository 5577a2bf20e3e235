package root

import (
	"os"
	"path/filepath"
	"testing"

	"weir/provision/message/hint"
)

func TestRenderForPulumi_CustomProgramKeepsDirectRepair(t *testing.T) {
	root := t.TempDir()
	t.Setenv("WEIR_ROOT", root)
	if err := os.WriteFile(filepath.Join(root, "Pulumi.yaml"), []byte("name: shop\nruntime: yaml\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"`ops repair`": "pulumi up --stack dev --refresh", hint.DirectRepair: programPath() + " repair --stack dev"} {
		if got := RenderForPulumi(text, hint.Target{Stack: "dev"}); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestRenderForPulumi(t *testing.T) {
	t.Setenv("WEIR_ROOT", t.TempDir())
	const up = "pulumi up --stack dev --refresh"
	ops := programPath()
	for _, c := range []struct{ resource, text, want string }{
		{"events", "edit the stack file and run `ops up`", "edit the program and run " + up},
		{"", "edit the stack file and run `ops up --stack dev`", "edit the stack file and run " + up},
		{"events", "`ops up --accept-data-loss a,b --stack dev`", "WEIR_ACCEPT_DATA_LOSS=a,b " + up},
		{"events", "`ops up --yes-finalize`", "WEIR_FINALIZE=events-dev " + up},
		{"events", "`ops up --reinstate-certificates shop`", "WEIR_REINSTATE_CERTIFICATES=shop " + up},
		{"events", "`ops up --yes-disconnect-clients`", "WEIR_DISCONNECT_CLIENTS=events-dev " + up},
		{"events", hint.ForTopics("up --yes-delete-data", []string{"a", "b"}), "WEIR_EXPIRE_RECORDS=a,b " + up},
		{"events", hint.ForTopics("up --yes-delete-data", []string{"*"}), "WEIR_EXPIRE_RECORDS='*' " + up},
		{"events", "`ops up --yes-delete-data`", up},
		{"events", "`ops certificate --reissue`", "WEIR_CA_ROTATION=reissued " + up},
		{"events", "rebuild it with `ops down --forget`, which changes no machine, and then `ops up`", "rebuild it with " + up + " --replace '**:Kafka::events/kafka'"},
		{"events", "`ops topic list`", ops + " topic list --stack dev --cluster events"},
		{"events", "`ops down --stack other`", ops + " down --stack other"},
		{"events", "`ops repair`", ops + " repair --stack dev --cluster events"},
		{"", "to wait longer, pass --slow 3 or set WEIR_SLOW=3", "to wait longer, set WEIR_SLOW=3"},
		{"", "`ops repair`", ops + " repair --stack dev"},
	} {
		if got := RenderForPulumi(c.text, hint.Target{Stack: "dev", Resource: c.resource, Cluster: "events-dev"}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.text, got, c.want)
		}
	}
}
