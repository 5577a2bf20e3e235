package provider

import (
	"os"
	"slices"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
)

// object is shorthand for a map of input properties.
type object = map[string]property.Value

func list(items ...property.Value) property.Value { return property.New(items) }

func text(s string) property.Value { return property.New(s) }

// connectionAt returns the connection properties for a machine at the given address.
func connectionAt(address string) property.Value {
	return property.New(object{"address": text(address), "privateKey": text("a key"), "hostKey": text("ssh-ed25519 AAAA")})
}

// server returns the inputs for one ZooKeeper member or broker.
func server(machine string, id float64, address string) property.Value {
	return property.New(object{"machine": text(machine), "id": property.New(id), "address": text(address), "connection": connectionAt(address)})
}

// validInputs returns valid inputs for the given resource type.
func validInputs(t *testing.T, kind string) object {
	t.Helper()
	inputs := map[string]object{
		"Host":      {"machine": text("m1"), "connection": connectionAt("10.0.0.1")},
		"ZooKeeper": {"members": list(server("m1", 1, "10.0.0.1"), server("m2", 2, "10.0.0.2"))},
		"Kafka":     {"brokers": list(server("m1", 0, "10.0.0.1"), server("m2", 1, "10.0.0.2")), "zookeeper": list(text("10.0.0.1:2181"))},
		"Job":       {"name": text("producer"), "machine": text("m1"), "connection": connectionAt("10.0.0.1"), "binary": text(fakeBinary(t))},
	}[kind]
	inputs["cluster"] = text("test")
	return inputs
}

func urn(kind string) resource.URN {
	return resource.URN("urn:pulumi:test::weir::weir:index:" + kind + "::it")
}

// checked calls the provider's Check with the given new and previous inputs.
func checked(t *testing.T, kind string, inputs object, before property.Map) p.CheckResponse {
	t.Helper()
	return checkedBy(t, serve(t), kind, inputs, before)
}

func checkedBy(t *testing.T, server integration.Server, kind string, inputs object, before property.Map) p.CheckResponse {
	t.Helper()
	res, err := server.Check(p.CheckRequest{Urn: urn(kind), Inputs: property.NewMap(inputs), State: before})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// mustCheck is like checked, but fails the test if the inputs are rejected.
func mustCheck(t *testing.T, kind string, inputs object, before property.Map) property.Map {
	t.Helper()
	return mustCheckWith(t, nil, kind, inputs, before)
}

// mustCheckWith is like mustCheck, but uses a provider configured with runs.
func mustCheckWith(t *testing.T, runs *Runs, kind string, inputs object, before property.Map) property.Map {
	t.Helper()
	res := checkedBy(t, serveTo(t, runs), kind, inputs, before)
	if len(res.Failures) > 0 {
		t.Fatalf("a sound %s was refused: %+v", kind, res.Failures)
	}
	return res.Inputs
}

// stored adds the outputs to a resource's inputs, as they appear in the engine's state.
func stored(kind string, inputs property.Map) property.Map {
	switch kind {
	case "ZooKeeper":
		return inputs.Set("connect", list(text("10.0.0.1:2181")))
	case "Kafka":
		return inputs.Set("bootstrap", list(text("10.0.0.1:9092")))
	case "Job":
		return inputs.Set("unit", text("weir-job-producer.service"))
	}
	return inputs
}

// at returns the nested value at path, or null if it does not exist.
func at(v property.Value, path ...string) property.Value {
	for _, key := range path {
		if !v.IsMap() {
			return property.Value{}
		}
		v = v.AsMap().Get(key)
	}
	return v
}

func TestCheck_ComputesDesiredMachineState(t *testing.T) {
	for _, c := range []struct {
		kind     string
		machines []string
		files    []string
		digest   bool
	}{
		{"Host", []string{"m1"}, []string{"/etc/sysctl.d/60-weir-host.conf"}, false},
		{"ZooKeeper", []string{"m1", "m2"}, []string{"/etc/systemd/system/weir-zookeeper.service", "/etc/weir/zookeeper/zookeeper.properties"}, true},
		{"Kafka", []string{"m1", "m2"}, []string{"/etc/systemd/system/weir-kafka.service", "/etc/weir/kafka/server.properties"}, true},
		{"Job", []string{"m1"}, []string{"/etc/systemd/system/weir-job-producer.service"}, true},
	} {
		t.Run(c.kind, func(t *testing.T) {
			inputs := mustCheck(t, c.kind, validInputs(t, c.kind), property.Map{})
			machines := inputs.Get(lifecycle.MachinesKey).AsMap()
			if machines.Len() != len(c.machines) {
				t.Errorf("machines: got %v, want %q", machines, c.machines)
			}
			for _, name := range c.machines {
				for _, file := range c.files {
					content := at(machines.Get(name), "files", file, "content")
					if !content.IsString() || content.AsString() == "" {
						t.Errorf("%s on %s: got %v, want its content", file, name, content)
					}
				}
			}
			digest := inputs.Get("digest")
			if has := digest.IsString() && len(digest.AsString()) == 64; has != c.digest {
				t.Errorf("digest: got %v, want one: %v", digest, c.digest)
			}
		})
	}
}

func TestCheck_ShutdownTimeoutReachesUnit(t *testing.T) {
	inputs := validInputs(t, "Kafka")
	inputs["shutdownTimeoutSeconds"], inputs["raiseLevels"] = property.New(900.0), property.New(true)
	checked := mustCheck(t, "Kafka", object(mustCheck(t, "Kafka", inputs, property.Map{}).AsMap()), property.Map{}) // the result is decoded again
	unit := at(checked.Get(lifecycle.MachinesKey), "m1", "files", "/etc/systemd/system/weir-kafka.service", "content")
	if !unit.IsString() || !strings.Contains(unit.AsString(), "\nTimeoutStopSec=900s\n") {
		t.Errorf("got %v, want a stop timeout of 900 s", unit)
	}
}

func TestCheck_DigestChangesWithBinary(t *testing.T) {
	inputs := validInputs(t, "Job")
	before := mustCheck(t, "Job", inputs, property.Map{})
	if err := os.WriteFile(inputs["binary"].AsString(), []byte("another program"), 0o755); err != nil {
		t.Fatal(err)
	}
	after := mustCheck(t, "Job", inputs, before)
	if before.Get("digest").Equals(after.Get("digest")) || before.Get(lifecycle.MachinesKey).Equals(after.Get(lifecycle.MachinesKey)) {
		t.Errorf("a changed binary must change the digest and what the machine should be, got %v twice", after.Get("digest"))
	}
}

func TestCheck_ReportsInvalidProperty(t *testing.T) {
	for _, c := range []struct {
		name, kind, key      string
		value                property.Value
		property, wantReason string
	}{
		{"machine name is not a string", "Host", "machine", property.New(7.0), "machine", "string"},
		{"invalid kernel setting", "Host", "os", property.New(object{"swappiness": text("much")}), "os.swappiness", "between 0 and 100"},
		{"duplicate member id", "ZooKeeper", "members", list(server("m1", 1, "10.0.0.1"), server("m2", 1, "10.0.0.2")), "members[1].id", "members[0]"},
		{"no members", "ZooKeeper", "members", list(), "members", "required"},
		{"invalid ZooKeeper heap size", "ZooKeeper", "heap", text("much"), "heap", "512MiB"},
		{"ZooKeeper port out of range", "ZooKeeper", "clientPort", property.New(70000.0), "clientPort", "65535"},
		{"invalid broker address", "Kafka", "brokers", list(server("m1", 0, "a b")), "brokers[0].address", "invalid address"},
		{"broker port out of range", "Kafka", "port", property.New(70000.0), "port", "65535"},
		{"relative data directory", "Kafka", "dataDir", text("data"), "dataDir", "absolute"},
		{"setting managed by weir", "Kafka", "config", property.New(object{"broker.id": text("7")}), "config", "broker.id"},
		{"unknown version", "Kafka", "release", property.New(object{"version": text("0.0.1")}), "release.version", "0.0.1"},
		{"invalid job name", "Job", "name", text("Not A Name"), "name", "lowercase"},
		{"missing job binary", "Job", "binary", text("/nowhere/program"), "binary", "/nowhere/program"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inputs := validInputs(t, c.kind)
			inputs[c.key] = c.value
			failures := checked(t, c.kind, inputs, property.Map{}).Failures
			if !slices.ContainsFunc(failures, func(f p.CheckFailure) bool {
				return strings.HasPrefix(f.Property, c.property) && strings.Contains(f.Property+": "+f.Reason, c.wantReason)
			}) {
				t.Errorf("got %+v, want one of %s that says %q", failures, c.property, c.wantReason)
			}
		})
	}
}

func TestCheck_UnknownInputKeepsPreviousMachines(t *testing.T) {
	for _, kind := range []string{"Host", "ZooKeeper", "Kafka", "Job"} {
		t.Run(kind, func(t *testing.T) {
			inputs := validInputs(t, kind)
			before := mustCheck(t, kind, inputs, property.Map{})
			inputs["cluster"] = property.New(property.Computed)
			after := mustCheck(t, kind, inputs, before)
			if !after.Get("cluster").IsComputed() {
				t.Errorf("cluster: got %v, want it to stay unknown", after.Get("cluster"))
			}
			if got, want := after.Get(lifecycle.MachinesKey), before.Get(lifecycle.MachinesKey); !got.Equals(want) {
				t.Errorf("machines:\n got %v\nwant %v", got, want)
			}
			first := mustCheck(t, kind, inputs, property.Map{})
			if machines := first.Get(lifecycle.MachinesKey); !machines.IsNull() {
				t.Errorf("of a resource that is not there yet: got %v, want no machines", machines)
			}
		})
	}
}

func TestPreview_UnknownInputSkipsMachines(t *testing.T) {
	for _, kind := range []string{"Host", "ZooKeeper", "Kafka", "Job"} {
		t.Run(kind, func(t *testing.T) {
			inputs := validInputs(t, kind)
			before := mustCheck(t, kind, inputs, property.Map{})
			inputs["cluster"] = property.New(property.Computed)
			s := serve(t)
			if _, err := s.Create(p.CreateRequest{Urn: urn(kind), Properties: mustCheck(t, kind, inputs, property.Map{}), DryRun: true}); err != nil {
				t.Errorf("create: %v", err)
			}
			if _, err := s.Update(p.UpdateRequest{
				ID: "it", Urn: urn(kind), State: stored(kind, before), OldInputs: before, Inputs: mustCheck(t, kind, inputs, before), DryRun: true,
			}); err != nil {
				t.Errorf("update: %v", err)
			}
		})
	}
}

func TestCheck_MarksConnectionSecrets(t *testing.T) {
	connection := object{"address": text("10.0.0.1"), "jump": property.New(object{
		"address": text("10.0.0.9"), "privateKey": text("k"), "passphrase": text("p"), "password": text("w"),
	})}
	secrets := []string{"privateKey", "passphrase", "password", "sudoPassword"}
	for _, key := range secrets {
		connection[key] = text("not for the eye")
	}
	inputs := validInputs(t, "Host")
	inputs["connection"] = property.New(connection)
	got := mustCheck(t, "Host", inputs, property.Map{}).Get("connection")
	for _, key := range secrets {
		if !at(got, key).Secret() {
			t.Errorf("connection.%s is not secret", key)
		}
	}
	for _, key := range []string{"privateKey", "passphrase", "password"} {
		if !at(got, "jump", key).Secret() {
			t.Errorf("connection.jump.%s is not secret", key)
		}
	}
	if at(got, "address").Secret() {
		t.Error("connection.address is secret; a person must see it")
	}
}
