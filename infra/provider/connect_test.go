package provider

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/connect"
	"weir/provision/fleet"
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
	if !at(first, "machines", "m1").Equals(at(second, "machines", "m1")) {
		t.Error("adding a worker changes the first one")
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
	if unknown := mustCheck(t, "Connectors", connectorsInputs(object{"db": property.New(property.Computed)}), first); !unknown.Get(secretKey).IsNull() {
		t.Error("a preview would validate the connectors with an unknown secret")
	}
}

func TestGuardConnect_DescribesChange(t *testing.T) {
	env := &Env{Fleet: &fleet.Fleet{Pool: &remote.Pool{}}}
	now := ConnectArgs{Workers: []ConnectWorker{{Machine: "m1", Address: "127.0.0.1"}}, Authority: &Certificate{Certificate: "current"}}
	guard := func(previous ...*ConnectArgs) *connect.Workers {
		g, err := env.guardConnect(t.Context(), &now, previous, nil)
		if err != nil {
			t.Fatal(err)
		}
		return g.Guard.(*connect.Workers)
	}
	if g := guard(&now); g.ChangesCA || g.ChangesLoginKeys || len(g.Client.Workers()[0].FormerAddresses) > 0 {
		t.Errorf("an unchanged cluster gives %+v", g.Change)
	}
	if !guard().ChangesCA {
		t.Error("a lost state keeps the CA")
	}
	old := &Certificate{Certificate: "old"}
	g := guard(&ConnectArgs{Workers: now.Workers, Authority: old, Port: new(8084), Login: &JobLogin{Certificate: old, Authority: *old}})
	if former := g.Client.Workers()[0].FormerAddresses; !g.ChangesCA || !g.ChangesLoginKeys || !slices.Equal(former, []string{"127.0.0.1:8084"}) {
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
