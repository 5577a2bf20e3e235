package provider

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/connect"
	"weir/provision/fleet"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/remote"
)

func worker(machine, address string) property.Value {
	return property.New(server(machine, 0, address).AsMap().Delete("id"))
}

func TestConnect_KeepsCertificatesWhenWorkerIsAdded(t *testing.T) {
	inputs := object{"cluster": text("shop"), "bootstrap": list(text("10.0.0.1:9092")), "workers": list(worker("m1", "10.0.0.1"))}
	first := property.New(mustCheck(t, "Connect", inputs, property.Map{}))
	inputs["workers"] = list(worker("m1", "10.0.0.1"), worker("m2", "10.0.0.2"))
	second := property.New(mustCheck(t, "Connect", inputs, first.AsMap()))
	if !at(first, "certificates", "m1").Equals(at(second, "certificates", "m1")) || !at(first, "authority").Equals(at(second, "authority")) {
		t.Error("adding a worker changes the certificates of the first one")
	}
	for _, key := range []property.Value{at(second, "authority", "privateKey"), at(second, "certificates", "m2", "privateKey")} {
		if !key.Secret() {
			t.Error("a private key is not marked as secret")
		}
	}
	if shown := fmt.Sprint(at(second, "machines")); strings.Contains(shown, "PRIVATE KEY") {
		t.Error("the machines' files show a private key")
	}
}

func TestConnect_AddedBrokerChangesNoWorker(t *testing.T) {
	brokers := []property.Value{text("10.0.0.1:9092"), text("10.0.0.2:9092"), text("10.0.0.3:9092"), text("10.0.0.4:9092")}
	inputs := object{"cluster": text("shop"), "bootstrap": list(brokers[:3]...), "workers": list(worker("m1", "10.0.0.1"))}
	first := mustCheck(t, "Connect", inputs, property.Map{})
	inputs["bootstrap"] = list(brokers...)
	if added := mustCheck(t, "Connect", inputs, first); !property.New(added).Equals(property.New(first)) {
		t.Error("adding a broker changes the workers")
	}
	inputs["bootstrap"] = list(brokers[1:]...)
	if removed := mustCheck(t, "Connect", inputs, first); removed.Get("machines").Equals(first.Get("machines")) {
		t.Error("the workers keep a removed broker's address")
	}
}

// With custom listeners, a change from SSL to SASL_SSL changes none of the set's inputs.
func TestConnectors_FollowWorkersLoginInSameRun(t *testing.T) {
	env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: &remote.Pool{}}})
	server := serveEnv(t.Context(), t, env)
	inputs := connectorsInputs(object{"db": text("one")})
	inputs["mirrors"] = list(property.New(object{"name": text("old"), "topics": list(text("orders")), "from": property.New(object{"bootstrap": text("10.0.0.5:9092")})}))
	applied := checkedBy(t, server, "Connectors", inputs, property.Map{}).Inputs
	workers := func(mechanism string) *ConnectArgs {
		identity, err := login.Identity{Password: adminapi.Login{Mechanism: mechanism, User: "broker", Password: "x"}}.PEM("10.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		return &ConnectArgs{Cluster: "shop", Workers: []ConnectWorker{{Machine: "m1", Address: "10.0.0.1"}}, Login: &JobLogin{Identity: &identity}}
	}
	for _, mechanism := range []string{"", "PLAIN"} {
		if _, err := env.guardConnect(t.Context(), workers(mechanism), []*ConnectArgs{workers("")}, nil); err != nil {
			t.Fatal(err)
		}
		diff, err := server.Diff(p.DiffRequest{ID: "it", Urn: urn("Connectors"), State: applied, Inputs: checkedBy(t, server, "Connectors", inputs, applied).Inputs})
		if err != nil || diff.HasChanges != (mechanism != "") {
			t.Errorf("mechanism %q: got %+v, %v", mechanism, diff, err)
		}
	}
}

func connectorsInputs(secrets object) object {
	orders := object{
		"name": text("orders"), "class": text("a.Source"),
		"config": property.New(object{"database.port": property.New(5432.0)}), "secrets": property.New(object{"database.password": text("db")}),
	}
	return object{
		"cluster": text("shop"), "name": text("stack"), "workers": list(worker("m1", "10.0.0.1")), "brokers": list(worker("m1", "10.0.0.1")),
		"connectors": list(property.New(orders)), "secrets": property.New(secrets),
	}
}

func TestConnectors_Check(t *testing.T) {
	first := mustCheck(t, "Connectors", connectorsInputs(object{"db": text("one")}), property.Map{})
	if !first.Get("secrets").Secret() || !first.Get(secretKey).Secret() {
		t.Error("the secrets or their key are not marked as secret")
	}
	if port := at(first.Get("connectors").AsArray().Get(0), "config", "database.port"); port.AsString() != "5432" {
		t.Errorf("a number became %v", port)
	}
	drifted := first.Set("pending", text("differs"))
	if again := mustCheck(t, "Connectors", connectorsInputs(object{"db": text("one")}), drifted); !property.New(again).Equals(property.New(first)) {
		t.Error("the inputs depend on the run, or keep the result of a refresh")
	}
	if failures := checked(t, "Connectors", connectorsInputs(object{}), first).Failures; len(failures) != 1 || failures[0].Reason != "has no value for db" {
		t.Errorf("a missing secret gives %v", failures)
	}
	if failures := checked(t, "Connectors", connectorsInputs(object{"db": text("${file:/a:b}")}), first).Failures; len(failures) != 1 || !strings.HasPrefix(failures[0].Reason, "the value of db has a variable") {
		t.Errorf("a secret with a variable gives %v", failures)
	}
	if unknown := mustCheck(t, "Connectors", connectorsInputs(object{"db": property.New(property.Computed)}), first); !unknown.Get(secretKey).IsNull() {
		t.Error("a preview would validate the connectors with an unknown secret")
	}
}

func TestGuardConnect_DescribesChange(t *testing.T) {
	env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: &remote.Pool{}}})
	now := ConnectArgs{Workers: []ConnectWorker{{Machine: "m1", Address: "127.0.0.1"}}, Authority: &Certificate{Certificate: "current"}}
	guard := func(previous ...*ConnectArgs) *connect.Workers {
		g, err := env.guardConnect(t.Context(), &now, previous, nil)
		if err != nil {
			t.Fatal(err)
		}
		return g.Guard.(*connect.Workers)
	}
	if g := guard(&now); g.CA != "current" || g.ChangesLoginKeys || len(g.Client.Workers()[0].FormerAddresses) > 0 {
		t.Errorf("an unchanged cluster gives %+v", g.Change)
	}
	old := &Certificate{Certificate: "old"}
	g := guard(&ConnectArgs{Workers: now.Workers, Authority: old, Port: new(8084), Login: &JobLogin{Certificate: old, Authority: *old}})
	if former := g.Client.Workers()[0].FormerAddresses; !g.ChangesLoginKeys || !slices.Equal(former, []string{"127.0.0.1:8084"}) {
		t.Errorf("got %+v and %v", g.Change, former)
	}
}

func TestReplacedWorkers(t *testing.T) {
	on := func(machine, host string) ConnectWorker {
		return ConnectWorker{Machine: machine, Connection: lifecycle.Connection{Address: host}}
	}
	previous := []ConnectWorker{on("kept", "a"), on("replaced", "b"), on("removed", "c"), on("moved", "d")}
	current := []ConnectWorker{on("kept", "a"), on("replaced", "e"), on("moved", "f"), on("new", "d")}
	if got := replacedWorkers(previous, current); len(got) != 1 || got[0].Machine != "replaced" {
		t.Errorf("got %+v", got)
	}
}

func TestConnectors_PreviewWithUnknownInput(t *testing.T) {
	env := &Env{Driver: PulumiCLI, CLI: plainCLI}
	server := serveEnv(t.Context(), t, env)
	for _, key := range []string{"workers", "brokers", "connectors", "mirrors", "plugins", "secrets"} {
		t.Run(key, func(t *testing.T) {
			inputs := connectorsInputs(object{"db": text("one")})
			applied := mustCheck(t, "Connectors", inputs, property.Map{})
			inputs[key] = property.New(property.Computed)
			next := mustCheck(t, "Connectors", inputs, applied)
			if _, err := server.Create(p.CreateRequest{Urn: urn("Connectors"), Properties: next, DryRun: true}); err != nil {
				t.Errorf("creation: got %v, want a preview", err)
			}
			if _, err := server.Update(p.UpdateRequest{ID: "it", Urn: urn("Connectors"), State: applied, OldInputs: applied, Inputs: next, DryRun: true}); err != nil {
				t.Errorf("update: got %v, want a preview", err)
			}
		})
	}
}

func TestConnectors_RefusesLoginWithoutTLS(t *testing.T) {
	for _, c := range []struct {
		name             string
		explicit, repair bool
		failures         int
	}{{"omitted", false, false, 1}, {"tls: false", true, false, 0}, {"repair", false, true, 0}} {
		env := &Env{Fleet: &fleet.Fleet{Pool: &remote.Pool{}}}
		if c.repair {
			env.Repair = &Repair{}
		}
		from := object{"bootstrap": text("old:9092"), "user": text("u"), "passwordSecret": text("db")}
		if c.explicit {
			from["tls"] = property.New(false)
		}
		mirror := object{"name": text("old"), "topics": list(text("t")), "from": property.New(from)}
		inputs := connectorsInputs(object{"db": text("one")})
		inputs["mirrors"] = list(property.New(mirror))
		server := serveEnv(t.Context(), t, registered(t, env))
		if got := checkedBy(t, server, "Connectors", inputs, property.Map{}).Failures; len(got) != c.failures {
			t.Errorf("%s: got %v, want %d failures", c.name, got, c.failures)
		}
	}
}
