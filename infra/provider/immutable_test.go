package provider

import (
	"maps"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// machineInputs returns the inputs of a container machine.
func machineInputs() object {
	return object{
		"stack": text("s"), "machine": text("m1"), "subnet": text("10.0.0.0/24"), "address": text("10.0.0.1"), "keysDir": text("/keys"),
	}
}

func TestCheck_RejectsImmutableChanges(t *testing.T) {
	container := machineInputs()
	host := validInputs(t, "Host")
	host["connection"] = asContainer(host["connection"])
	for _, c := range []struct {
		name, kind string
		was        object
		change     object
		refused    string
	}{
		{"container subnet", "Machine", container, object{"subnet": text("10.0.0.0/16")}, "subnet: cannot be changed after container m1 has been created"},
		{"container name", "Machine", container, object{"machine": text("m2")}, "machine: cannot be changed after container m1 has been created"},
		{"container address", "Machine", container, object{"address": text("10.0.0.2")}, "address: cannot be changed after"},
		{"container stack", "Machine", container, object{"stack": text("t")}, "stack: cannot be changed after"},
		{"container memory", "Machine", container, object{"memory": property.New(512.0)}, "memory: cannot be changed after"},
		{"container key directory", "Machine", container, object{"keysDir": text("/other")}, ""},
		{"container flag removed", "Host", host, object{"connection": connectionAt("10.0.0.1")}, "connection.container: cannot be changed for machine m1 (was true)"},
		{"cluster name", "Host", host, object{"cluster": text("other")}, "cluster: cannot be changed from test to other"},
		{"cluster name with another machine", "Host", validInputs(t, "Host"), object{"cluster": text("other"), "connection": connectionAt("10.0.0.9")}, ""},
		{"port together with configDir", "ZooKeeper", validInputs(t, "ZooKeeper"), object{
			"clientPort": property.New(2182.0), "configDir": text("/srv/zookeeper/conf"),
		}, "configDir: cannot be changed together with zookeeper.clientPort"},
		{"only configDir", "ZooKeeper", validInputs(t, "ZooKeeper"), object{"configDir": text("/srv/zookeeper/conf")}, ""},
		{"chroot together with configDir", "Kafka", validInputs(t, "Kafka"), object{
			"chroot": text("/kafka"), "configDir": text("/srv/kafka/conf"),
		}, "configDir: cannot be changed together with kafka.chroot"},
	} {
		before := mustCheck(t, c.kind, c.was, property.Map{})
		now := maps.Clone(c.was)
		maps.Copy(now, c.change)
		var got []string
		for _, f := range checked(t, c.kind, now, before).Failures {
			got = append(got, f.Property+": "+f.Reason)
		}
		if all := strings.Join(got, "\n"); !strings.HasPrefix(all, c.refused) || (c.refused == "") != (all == "") {
			t.Errorf("%s: got %q, want %q", c.name, all, c.refused)
		}
	}
}

func TestCheck_RenamedContainerGetsNoStackFileAdvice(t *testing.T) {
	now := machineInputs()
	now["machine"], now["address"] = text("m2"), text("10.0.0.2")
	failures := checked(t, "Machine", now, mustCheck(t, "Machine", machineInputs(), property.Map{})).Failures
	if len(failures) != 2 {
		t.Fatalf("got %v, want failures for the name and the address", failures)
	}
	for _, f := range failures {
		if strings.Contains(f.Reason, "replaces:") || !strings.Contains(f.Reason, "as a separate resource") {
			t.Errorf("%s: got %q, want only the advice for a program", f.Property, f.Reason)
		}
	}
}

// The subnet and the memory limit apply to all containers, so replacing one container does not help.
func TestCheck_AdviceMatchesScopeOfContainerSetting(t *testing.T) {
	before := mustCheck(t, "Machine", machineInputs(), property.Map{})
	for _, c := range []struct {
		key   string
		value property.Value
		want  string
	}{
		{"subnet", text("10.0.0.0/16"), "recreate the stack"},
		{"memory", property.New(512.0), "recreate the stack"},
		{"address", text("10.0.0.2"), "replace the container"},
	} {
		now := machineInputs()
		now[c.key] = c.value
		if got := checked(t, "Machine", now, before).Failures; len(got) != 1 || !strings.Contains(got[0].Reason, c.want) {
			t.Errorf("%s: got %+v, want the advice %q", c.key, got, c.want)
		}
	}
}

// asContainer marks a connection as belonging to a container that weir manages.
func asContainer(connection property.Value) property.Value {
	return property.New(connection.AsMap().Set("container", property.New(true)))
}
