package provider

import (
	"fmt"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/stack/unknown"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/workstation/consent"
)

const instancesURN = resource.URN("urn:pulumi:test::weir::weir:index:Instances::instances")

func propertiesOf(values map[string]any) property.Map {
	return resource.FromResourcePropertyMap(resource.NewPropertyMapFromMap(values))
}

// instancesOf returns the inputs for machines that are written as NAME ADDRESS ID DATA REPLACES. A hyphen is an unset value,
// "?" is an unknown one, and DATA defaults to kafka.
func instancesOf(machines ...string) property.Map {
	var hosts []any
	for _, m := range machines {
		host := map[string]any{"data": []any{"kafka"}}
		for i, field := range strings.Fields(m) {
			switch key := []string{"machine", "address", "instanceId", "data", "replaces"}[i]; {
			case field == "-":
				delete(host, key)
			case field == "?":
				host[key] = unknown.Placeholder(i)
			case key == "data":
				host[key] = []any{field}
			default:
				host[key] = field
			}
		}
		host["connection"] = map[string]any{"address": host["address"]}
		hosts = append(hosts, host)
	}
	return adapter.PlaceholdersToUnknown(propertiesOf(map[string]any{"hosts": hosts}))
}

func TestInstances_RefusesUnsafeReplacements(t *testing.T) {
	three, withoutIDs := []string{"a A 1", "b B 2", "c C 3"}, []string{"a A", "b B", "c C"}
	for _, c := range []struct {
		name          string
		was, now      []string
		confirmed     []string
		want, wantIDs string
	}{
		{name: "first preview", now: []string{"a ? ?", "b ? ?", "c ? ?"}, wantIDs: "? ? ?"},
		{name: "one new instance", was: three, now: []string{"a A 1", "b B 2", "c C 4"}, wantIDs: "1 2 4"},
		{name: "one unknown instance", was: three, now: []string{"a A 1", "b ? ?", "c C 3"}, wantIDs: "1 ? 3"},
		{name: "new addresses of the same instances", was: three, now: []string{"a ? 1", "b ? 2", "c D 3"}, wantIDs: "1 2 3"},
		{name: "ids are added", was: withoutIDs, now: three, wantIDs: "A B C"},
		{name: "ids are removed", was: three, now: withoutIDs, wantIDs: "1 2 3"},
		{name: "machines are added", was: three, now: append([]string{"d ? ?", "e ? ?"}, three...), wantIDs: "? ? 1 2 3"},
		{name: "machines are renamed", was: three, now: []string{"x A 1 kafka a", "y B 2 kafka b", "c C 3"}, wantIDs: "1 2 3"},
		{name: "machines without data", was: []string{"a A 1 -", "b B 2 -"}, now: []string{"a ? ? -", "b ? ? -"}, wantIDs: "? ?"},
		{name: "all unknown", was: three, now: []string{"a ? ?", "b ? ?", "c ? ?"}, want: "cannot replace machines a, b, c together"},
		{name: "two at the same addresses", was: three, now: []string{"a A 4", "b B 5", "c C 3"}, want: "cannot replace machines a, b together"},
		{name: "two unknown addresses without ids", was: withoutIDs, now: []string{"a ?", "b B", "c ?"}, want: "cannot replace machines a, c together"},
		{name: "unknown ids are added", was: withoutIDs, now: []string{"a A ?", "b B ?", "c C 3"}, want: "cannot replace machines a, b together"},
		{name: "one under a new name", was: three, now: []string{"x D 4 kafka a", "b B 5", "c C 3"}, want: "cannot replace machines a, b together"},
		{name: "only broker", was: []string{"a A 1", "b B 2 zookeeper"}, now: []string{"a ? ?", "b B 2 zookeeper"}, want: "only machine with the data of kafka"},
		{name: "confirmed", was: three, now: []string{"a A 4", "b B 5", "c C 3"}, confirmed: []string{"a", "b"}, wantIDs: "4 5 3"},
		{name: "partly confirmed", was: three, now: []string{"a A 4", "b B 5", "c C 3"}, confirmed: []string{"a"}, want: "cannot replace machines a, b together"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var old property.Map
			if c.was != nil {
				checked, err := serve(t).Check(p.CheckRequest{Urn: instancesURN, Inputs: instancesOf(c.was...)})
				if err != nil {
					t.Fatal(err)
				}
				old = checked.Inputs
			}
			r := Instances{&Env{Options: Options{Consent: consent.Consent{ReplaceMachines: c.confirmed}}}}
			got, err := r.Check(t.Context(), infer.CheckRequest{OldInputs: old, NewInputs: instancesOf(c.now...)})
			if len(got.Failures) > 0 || (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v and %v, want the error %q", got.Failures, err, c.want)
			}
			var ids []string
			for _, h := range got.Inputs.Hosts {
				ids = append(ids, strings.ReplaceAll(value(h.Identity), unknown.Placeholder(0), "?"))
			}
			if err == nil && strings.Join(ids, " ") != c.wantIDs {
				t.Errorf("got the identities %q, want %s", ids, c.wantIDs)
			}
		})
	}
}

func TestInstances_PinsHostKeyUntilReplaced(t *testing.T) {
	server := serve(t)
	var inputs, state property.Map
	// apply returns the identity of the only machine.
	apply := func(h remote.Host, id string, preview bool) (gotID, hostKey string) {
		t.Helper()
		checked, err := server.Check(p.CheckRequest{Urn: instancesURN, State: inputs, Inputs: propertiesOf(map[string]any{"hosts": []any{map[string]any{
			"machine": "a", "address": h.Address, "instanceId": id, "trustOnFirstUse": true,
			"connection": map[string]any{"address": h.Address, "port": h.Port, "privateKey": h.PrivateKey},
		}}})})
		if err != nil || len(checked.Failures) > 0 {
			t.Fatal(checked.Failures, err)
		}
		var now property.Map
		if state.Len() == 0 {
			var created p.CreateResponse
			created, err = server.Create(p.CreateRequest{Urn: instancesURN, Properties: checked.Inputs, DryRun: preview})
			now = created.Properties
		} else {
			var updated p.UpdateResponse
			updated, err = server.Update(p.UpdateRequest{Urn: instancesURN, ID: "instances", State: state, Inputs: checked.Inputs, DryRun: preview})
			now = updated.Properties
		}
		if err != nil {
			t.Fatal(err)
		}
		if !preview {
			inputs, state = checked.Inputs, now
		}
		is := now.Get("identities").AsMap().Get("a").AsMap()
		return is.Get("id").AsString(), is.Get("hostKey").AsString()
	}
	first, second := remotetest.Start(t, remotetest.Config{}), remotetest.Start(t, remotetest.Config{})
	pending := unknown.Placeholder(0)
	for _, c := range []struct {
		name                string
		on                  *remotetest.Server
		id                  string
		preview, connects   bool
		wantID, wantHostKey string
	}{
		{"first preview", first, "i-1", true, false, pending, pending},
		{"first use", first, "i-1", false, true, "i-1", first.Host().HostKey},
		{"preview of the same instance", second, "i-1", true, false, "i-1", first.Host().HostKey},
		{"another key for the same instance", second, "i-1", false, false, "i-1", first.Host().HostKey},
		{"preview of a new instance", second, "i-2", true, false, pending, pending},
		{"new instance", second, "i-2", false, true, "i-2", second.Host().HostKey},
	} {
		before := c.on.Dialled()
		if id, key := apply(c.on.Host(), c.id, c.preview); id != c.wantID || key != strings.TrimSpace(c.wantHostKey) {
			t.Errorf("%s: got %s with the key %q, want %s with %q", c.name, id, key, c.wantID, c.wantHostKey)
		}
		if connected := c.on.Dialled() > before; connected != c.connects {
			t.Errorf("%s: connected %t, want %t", c.name, connected, c.connects)
		}
	}
}

func TestCheck_TurnsPlaceholdersIntoUnknowns(t *testing.T) {
	server, urn := serve(t), resource.URN("urn:pulumi:test::weir::weir:index:Topic::orders")
	checked, err := server.Check(p.CheckRequest{Urn: urn, Inputs: propertiesOf(map[string]any{
		"name": "orders", "partitions": 1, "replicationFactor": 1, "config": map[string]any{"retention.ms": unknown.Placeholder(2)},
		"brokers": []any{map[string]any{"machine": "a", "address": unknown.Placeholder(1) + ":9092", "connection": map[string]any{"address": unknown.Placeholder(1), "user": "root"}}},
	})})
	if err != nil || len(checked.Failures) > 0 {
		t.Fatal(checked.Failures, err)
	}
	if b := checked.Inputs.Get("brokers").AsArray().Get(0).AsMap(); !b.Get("address").IsComputed() || !b.Get("connection").AsMap().Get("address").IsComputed() || !b.Get("machine").IsString() {
		t.Errorf("got the broker %#v, want a known name and an unknown address", b)
	}
	if _, err := server.Create(p.CreateRequest{Urn: urn, Properties: checked.Inputs, DryRun: true}); err != nil {
		t.Errorf("the preview failed: %v", err)
	}
}

func TestReplacedInstance_StopsJobOnOldMachine(t *testing.T) {
	for id, stops := range map[string]bool{"i-2": true, "i-1": false} {
		t.Run(id, func(t *testing.T) {
			server, urn, binary := serve(t), resource.URN("urn:pulumi:test::weir::weir:index:Job::producer"), fakeBinary(t)
			old, replacement := startJobHost(t, "m1"), startJobHost(t, "m1")
			check := func(m *jobHost, id string) property.Map {
				h := m.Host()
				checked, err := server.Check(p.CheckRequest{Urn: urn, Inputs: propertiesOf(map[string]any{
					"cluster": "test", "name": "producer", "machine": "m1", "binary": binary,
					"connection": map[string]any{"address": h.Address, "port": h.Port, "privateKey": h.PrivateKey, "hostKey": h.HostKey, "instanceId": id},
				})})
				if err != nil || len(checked.Failures) > 0 {
					t.Fatal(checked.Failures, err)
				}
				return checked.Inputs
			}
			created, err := server.Create(p.CreateRequest{Urn: urn, Properties: check(old, "i-1")})
			if err != nil {
				t.Fatal(err)
			}
			update := p.UpdateRequest{Urn: urn, ID: created.ID, State: created.Properties, Inputs: check(replacement, id), DryRun: true}
			if _, err := server.Update(update); err != nil || old.stopped() {
				t.Fatalf("the preview stopped the job (%t) or failed: %v", old.stopped(), err)
			}
			update.DryRun = false
			if _, err := server.Update(update); err != nil {
				t.Fatal(err)
			}
			if old.stopped() != stops || !replacement.runs {
				t.Errorf("the job was stopped at the old address: %t, want %t; it runs at the new one: %t", old.stopped(), stops, replacement.runs)
			}
		})
	}
}

// The Instances resource compares with its last inputs, so it misses a replacement that the servers have yet to apply.
func TestReplacedInstance_RefusesSecondReplacement(t *testing.T) {
	ensemble := func(ids ...string) map[string]any {
		var members []any
		for i, id := range ids {
			address := fmt.Sprint("192.0.2.", i+1)
			members = append(members, map[string]any{
				"machine": fmt.Sprint("m", i+1), "id": i + 1, "address": address, "connection": map[string]any{"address": address, "instanceId": id},
			})
		}
		return map[string]any{"cluster": "test", "members": members}
	}
	state := ensemble("new-1", "old-2", "old-3")
	state["connect"], state["unfinished"], state["before"] = []any{}, "interrupted", []any{ensemble("old-1", "old-2", "old-3")}
	_, err := serve(t).Update(p.UpdateRequest{
		Urn: urn("ZooKeeper"), ID: "zookeeper", State: propertiesOf(state), Inputs: propertiesOf(ensemble("new-1", "new-2", "old-3")), DryRun: true,
	})
	if err == nil || !strings.Contains(err.Error(), "cannot replace machines m2, m1 together") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// The new machine's address and ID are unknown in the preview, after which Pulumi may delete the old machine.
func TestReplacedInstance_PreviewRefusesOtherProcedures(t *testing.T) {
	brokers := func(machine, address, id string, tls bool) property.Map {
		inputs := map[string]any{"cluster": "test", "mode": "kraft", "release": map[string]any{"version": "4.4.0"}, "brokers": []any{map[string]any{
			"machine": machine, "id": 1, "address": address, "connection": map[string]any{"address": address, "instanceId": id},
		}}}
		if tls {
			inputs["tls"] = map[string]any{}
		}
		return adapter.PlaceholdersToUnknown(propertiesOf(inputs))
	}
	pending := unknown.Placeholder(0)
	for _, machine := range []string{"m1", "m2"} {
		_, err := serve(t).Update(p.UpdateRequest{
			Urn: urn("Kafka"), ID: "kafka", State: stored("Kafka", brokers("m1", "127.0.0.1", "old", false)), Inputs: brokers(machine, pending, pending, true), DryRun: true,
		})
		if want := "cannot add or remove machines while the inter-broker listener is changing"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s replaces m1: got %v, want %q", machine, err, want)
		}
	}
}
