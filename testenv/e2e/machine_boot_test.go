package e2e

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/blang/semver"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider"
	"weir/provision/fleet"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/testenv"
)

// providerServer returns a server that drives the provider the way the Pulumi engine does, until ctx is done.
func providerServer(ctx context.Context, t *testing.T) integration.Server {
	t.Helper()
	env := &provider.Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}}
	env.Network = networktest.New(t)
	t.Cleanup(func() { _ = env.Close() })
	all, err := provider.New(env)
	if err != nil {
		t.Fatal(err)
	}
	server, err := integration.NewServer(ctx, provider.Name, semver.MustParse(provider.Version), integration.WithProvider(all))
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// A container whose boot was interrupted must be recorded in the state. Otherwise it would keep running
// untracked after its machine is removed from the stack file.
func testMachine_RecoversWhenBootIsCutOff(t *testing.T) {
	const name = "halfway"
	at := testenv.Machine{Stack: bareStack, Name: name}
	const urn = resource.URN("urn:pulumi:test::weir::weir:index:Machine::halfway")
	inputs := property.NewMap(map[string]property.Value{
		"stack": property.New(bareStack), "machine": property.New(name), "subnet": property.New(bareSubnet),
		"address": property.New(bareAddress(t, 40)), "keysDir": property.New(filepath.Join(shared.dir, "bare-keys")), "power": property.New("running"),
	})
	t.Cleanup(func() {
		if err := testenv.Remove(cleanupContext(t), at.Stack, at.Name); err != nil {
			t.Error(err)
		}
	})
	bareMachine(t, 1) // create the network and image first, so that the cancellation hits the boot
	ctx, cut := context.WithCancel(t.Context())
	go func() {
		defer cut()
		for ctx.Err() == nil {
			if s, err := testenv.Inspect(ctx, at.Stack, at.Name); err == nil && s.Running {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	made, err := providerServer(ctx, t).Create(p.CreateRequest{Urn: urn, Properties: inputs})
	if err == nil || made.PartialState == nil {
		t.Fatalf("got %v and a state %v, want an error and the machine kept", err, made.PartialState)
	}
	s := providerServer(t.Context(), t)
	power := func(known property.Map) (property.Map, string) {
		t.Helper()
		res, err := s.Read(p.ReadRequest{ID: name, Urn: urn, Properties: known, Inputs: inputs})
		if err != nil {
			t.Fatal(err)
		}
		return res.Properties, res.Inputs.Get("power").AsString()
	}
	known, got := power(made.Properties)
	if got != "not ready" {
		t.Errorf("after the cut: got power %q, want that the next up sees to it", got)
	}
	up, err := s.Update(p.UpdateRequest{ID: name, Urn: urn, State: known, OldInputs: inputs, Inputs: inputs})
	if err != nil {
		t.Fatal(err)
	}
	if _, got := power(up.Properties); got != "running" {
		t.Errorf("after the next run: got power %q, want it running", got)
	}
}
