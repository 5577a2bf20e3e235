package provider

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// unreachable returns the connection properties for a machine that is down.
func unreachable(t *testing.T) property.Value {
	t.Helper()
	_, key, err := remotetest.NewKey("")
	if err != nil {
		t.Fatal(err)
	}
	hostKey, _, err := remotetest.NewKey("")
	if err != nil {
		t.Fatal(err)
	}
	return property.New(object{
		"address": text("127.0.0.1"), "port": property.New(float64(child.Port(t))),
		"privateKey": text(key), "hostKey": text(remotetest.AuthorizedKeys(hostKey)),
	})
}

// readTimeout is well above the retry period for a machine that was never reached, and well below the time a
// user would be willing to wait.
const readTimeout = 15 * time.Second

func TestRead_UnreachableMachineKeepsLastKnownState(t *testing.T) {
	for kind, address := range map[string]func(*testing.T, object){
		"Host": func(t *testing.T, in object) { in["connection"] = unreachable(t) },
		"Job":  func(t *testing.T, in object) { in["connection"] = unreachable(t) },
		"Kafka": func(t *testing.T, in object) {
			in["brokers"] = list(property.New(object{
				"machine": text("m1"), "id": property.New(0.0), "address": text("127.0.0.1"), "connection": unreachable(t),
			}))
		},
	} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				declaration := validInputs(t, kind)
				address(t, declaration)
				inputs := mustCheck(t, kind, declaration, property.Map{})
				began := time.Now()
				res, err := serve(t).Read(p.ReadRequest{ID: "it", Urn: urn(kind), Properties: stored(kind, inputs), Inputs: inputs})
				if err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > readTimeout {
					t.Errorf("took %s, want at most %s", took, readTimeout)
				}
				if res.ID != "it" {
					t.Fatalf("ID: got %q, want it kept: without one the engine forgets the machine", res.ID)
				}
				known, now := inputs.Get(lifecycle.MachinesKey).AsMap().Get("m1"), res.Inputs.Get(lifecycle.MachinesKey).AsMap().Get("m1")
				reason := at(now, "unreachable")
				if !reason.IsString() || !strings.Contains(reason.AsString(), "m1") {
					t.Errorf("unreachable: got %v, want the reason with the machine's name", reason)
				}
				if without := property.New(now.AsMap().Delete("unreachable")); !without.Equals(known) {
					t.Errorf("what else is shown:\n got %v\nwant %v", without, known)
				}
			})
		})
	}
}

// A refresh stores the result of Read. Secrets must stay marked, even inside lists, so that they are not stored
// in plaintext and the next update sees no diff.
func TestRead_PreservesSecretMarkers(t *testing.T) {
	for kind, at := range map[string]string{"Host": "", "Kafka": "brokers", "ZooKeeper": "members"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			declaration := validInputs(t, kind)
			declaration["connection"] = unreachable(t)
			if at != "" {
				declaration[at] = list(property.New(object{
					"machine": text("m1"), "id": property.New(1.0), "address": text("127.0.0.1"), "connection": declaration["connection"],
				}))
				delete(declaration, "connection")
			}
			inputs := mustCheck(t, kind, declaration, property.Map{})
			res, err := serve(t).Read(p.ReadRequest{ID: "it", Urn: urn(kind), Properties: stored(kind, inputs), Inputs: inputs})
			if err != nil {
				t.Fatal(err)
			}
			want := property.New(inputs.Delete(lifecycle.MachinesKey))
			if got := property.New(res.Inputs.Delete(lifecycle.MachinesKey)); !got.Equals(want) {
				t.Errorf("inputs:\n got %v\nwant %v", got, want)
			}
			for key, value := range want.AsMap().All {
				if got := res.Properties.Get(key); !got.Equals(value) {
					t.Errorf("property %s:\n got %v\nwant %v", key, got, value)
				}
			}
		})
	}
}

func TestRead_ClearsUnreachableWhenMachineRecovers(t *testing.T) {
	// It gives read-only access to the local host. On a busy one it seems distant, but has no room for spare sessions.
	server := remotetest.Start(t, remotetest.Config{Name: "m1", MaxSessions: 1})
	h := server.Host()
	declaration := validInputs(t, "Host")
	declaration["connection"] = property.New(object{
		"address": text(h.Address), "port": property.New(float64(h.Port)), "privateKey": text(h.PrivateKey), "hostKey": text(h.HostKey),
	})
	inputs := mustCheck(t, "Host", declaration, property.Map{})
	was := inputs.Get(lifecycle.MachinesKey).AsMap()
	last := property.New(was.Get("m1").AsMap().Set("unreachable", text("it was off")))
	inputs = inputs.Set(lifecycle.MachinesKey, property.New(was.Set("m1", last)))
	res, err := serve(t).Read(p.ReadRequest{ID: "it", Urn: urn("Host"), Properties: inputs, Inputs: inputs})
	if err != nil {
		t.Fatal(err)
	}
	if got := at(res.Inputs.Get(lifecycle.MachinesKey), "m1", "unreachable"); !got.IsNull() || res.ID != "it" {
		t.Errorf("got ID %q, unreachable %v; want it read as it is", res.ID, got)
	}
	if len(server.Commands()) != 1 {
		t.Errorf("asked the machine %d times, want once", len(server.Commands()))
	}
}
