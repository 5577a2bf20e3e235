package provider

import (
	"encoding/json"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/machine"
	"weir/provision/preflight"
)

// Otherwise, the next update would install on a machine that was never checked.
func TestPreflight_RepeatsAfterUnreachableMachine(t *testing.T) {
	env := registered(t, &Env{Driver: PulumiCLI})
	env.connect()
	defer env.Close()
	requirements, err := json.Marshal(preflight.Subject{States: []machine.State{{}}})
	if err != nil {
		t.Fatal(err)
	}
	closed := lifecycle.Connection{Address: "127.0.0.1", Port: new(1), Password: new("secret")}
	closed.InsecureIgnoreHostKey = new(true)
	r := Preflight{env}
	hosts := []PreflightHost{{Machine: "a", Connection: closed, Requirements: string(requirements)}}
	state, err := r.run(t.Context(), PreflightArgs{Cluster: "c", Hosts: hosts})
	if err != nil || !value(state.Incomplete) {
		t.Fatalf("got %+v and %v, want an incomplete state", state, err)
	}
	next, err := r.diff(t.Context(), p.DiffRequest{State: propertiesOf(map[string]any{"incomplete": true})}, nil)
	if err != nil || !next.HasChanges {
		t.Errorf("got %+v and %v, want the checks to run again", next, err)
	}
}
