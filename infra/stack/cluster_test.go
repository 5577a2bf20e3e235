package stack_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/internals"
	"go.yaml.in/yaml/v3"

	"weir/infra/stack"
	"weir/infra/stack/clusterresource"
	"weir/infra/stack/unknown"
)

// clusterRun is a mock engine that records the children of a Cluster resource named events.
type clusterRun struct {
	mu sync.Mutex
	// children is keyed by type and name, as in "weir:index:Kafka events/kafka".
	children map[string]pulumi.MockResourceArgs
	outputs  map[string]internals.UnsafeAwaitOutputResult
}

func (r *clusterRun) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if strings.HasPrefix(args.TypeToken, "weir:") && args.Custom {
		r.children[args.TypeToken+" "+args.Name] = args
	}
	if args.TypeToken != "weir:index:Instances" {
		return args.Name, args.Inputs, nil
	}
	identities := map[string]any{}
	for _, host := range args.Inputs["hosts"].ArrayValue() {
		if name := host.ObjectValue()["machine"].StringValue(); host.ObjectValue().HasValue("trustOnFirstUse") {
			identities[name] = map[string]any{"id": "id of " + name, "hostKey": "key of " + name}
		} else {
			identities[name] = map[string]any{"id": ""}
		}
	}
	return args.Name, resource.NewPropertyMapFromMap(map[string]any{"identities": identities}), nil
}

func (*clusterRun) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) { return nil, nil }

// input returns an input of a child by its path.
func (r *clusterRun) input(t *testing.T, child, path string) resource.PropertyValue {
	t.Helper()
	at, err := resource.ParsePropertyPath(path)
	if err != nil {
		t.Fatal(err)
	}
	v, ok := at.Get(resource.NewProperty(r.children["weir:index:"+child].Inputs))
	if !ok {
		t.Fatalf("%s has no input %s; the children are %q", child, path, slices.Sorted(maps.Keys(r.children)))
	}
	return v
}

// construct previews a Cluster resource that depends on a resource named vm. The inputs are YAML, in which the string
// UNKNOWN is an unknown value, and a string that starts with SECRET is a secret.
func construct(t *testing.T, inputs string, config map[string]string) (*clusterRun, error) {
	t.Helper()
	var given map[string]any
	if err := yaml.Unmarshal([]byte(inputs), &given); err != nil {
		t.Fatal(err)
	}
	values := resource.NewPropertyValueRepl(given, nil, func(v any) (resource.PropertyValue, bool) {
		text, _ := v.(string)
		if text == "UNKNOWN" {
			return resource.MakeComputed(resource.NewProperty("")), true
		}
		return resource.MakeSecret(resource.NewProperty(text)), strings.HasPrefix(text, "SECRET")
	})
	r := &clusterRun{children: map[string]pulumi.MockResourceArgs{}, outputs: map[string]internals.UnsafeAwaitOutputResult{}}
	var owners sync.Map
	owners.Store("taken", "audit")
	return r, pulumi.RunErr(func(ctx *pulumi.Context) error {
		vm := new(pulumi.CustomResourceState)
		if err := ctx.RegisterResource("cloud:index:VM", "vm", nil, vm); err != nil {
			return err
		}
		inputs := resource.FromResourcePropertyValue(values).AsMap()
		after := pulumi.DependsOn([]pulumi.Resource{vm})
		env := clusterresource.Env{Root: "/project", Owners: &owners, Render: strings.Clone}
		c, err := clusterresource.New(ctx, env, "events", inputs, after)
		if err != nil {
			return err
		}
		for name, output := range c.Outputs {
			if r.outputs[name], err = internals.UnsafeAwaitOutput(t.Context(), pulumi.ToOutput(output)); err != nil {
				return err
			}
		}
		return nil
	}, pulumi.WithMocks("shop", "dev", r), func(info *pulumi.RunInfo) { info.Config, info.DryRun = config, true })
}

// This also fails for a component that does not use Declaration.Name and Declaration.Options.
func TestCluster_DeclaresSameResourcesAsStackFile(t *testing.T) {
	for name, text := range examples(t) {
		t.Run(name, func(t *testing.T) {
			var settings map[string]any // a null input is omitted, whereas a stack file treats it as an empty section
			if err := json.Unmarshal([]byte(strings.ReplaceAll(text, ":null", ":{}")), &settings); err != nil {
				t.Fatal(err)
			}
			settings["name"] = "same"
			if kafka, ok := settings["kafka"].(map[string]any); ok {
				kafka["allowAnonymous"] = true
			}
			named, err := json.Marshal(settings)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range settings["machines"].([]any) {
				m.(map[string]any)["instanceId"] = "physical"
			}
			inputs, err := json.Marshal(settings)
			if err != nil {
				t.Fatal(err)
			}
			r, err := construct(t, string(inputs), nil)
			if err != nil {
				t.Fatal(err)
			}
			got := map[string]property.Map{}
			for key, child := range r.children {
				rpc := child.RegisterRPC
				if !strings.HasPrefix(child.Name, "events/") || !strings.HasSuffix(rpc.GetParent(), "weir:index:Cluster::events") {
					t.Errorf("%s has the parent %s, want the cluster as its parent and its prefix", key, rpc.GetParent())
				}
				if !slices.ContainsFunc(rpc.GetDependencies(), func(urn string) bool { return strings.HasSuffix(urn, "::vm") }) {
					t.Errorf("%s depends on %q, want it to depend on the machine", key, rpc.GetDependencies())
				}
				got[strings.Replace(key, "events/", "", 1)] = resource.FromResourcePropertyMap(child.Inputs)
			}
			delete(got, "weir:index:Instances instances")
			file, want := &clusterRun{children: map[string]pulumi.MockResourceArgs{}}, map[string]property.Map{}
			err = pulumi.RunErr(stack.ProgramIn("/project"), pulumi.WithMocks("shop", "dev", file), func(info *pulumi.RunInfo) {
				info.Config, info.DryRun = map[string]string{"weir:cluster": string(named)}, true
			})
			if err != nil {
				t.Fatal(err)
			}
			for key, declared := range file.children {
				if want[key] = resource.FromResourcePropertyMap(declared.Inputs); !strings.Contains(declared.RegisterRPC.GetParent(), "pulumi:pulumi:Stack::") {
					t.Errorf("%s of the stack file has the parent %s, which changes its URN", key, declared.RegisterRPC.GetParent())
				}
			}
			if a, b := slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)); !slices.Equal(a, b) {
				t.Fatalf("the resource declares %q, and the stack file %q", a, b)
			}
			for key, inputs := range want {
				if strings.HasPrefix(key, "weir:index:Topic weir-connect-") { // the only difference; see KeepImpliedFactor
					inputs = inputs.Set("keepReplicationFactor", property.New(true))
				}
				if !property.New(got[key]).Equals(property.New(inputs), property.EqualRelaxComputed) {
					t.Errorf("%s has the inputs %#v, want %#v", key, got[key], inputs)
				}
			}
		})
	}
}

func TestCluster_PreviewsUnknownValues(t *testing.T) {
	r, err := construct(t, `
machines:
  - {name: a, address: UNKNOWN, sshAddress: UNKNOWN, instanceId: UNKNOWN, hostKey: UNKNOWN, rack: UNKNOWN}
  - {name: b, address: UNKNOWN, instanceId: 42, rack: UNKNOWN}
  - {name: c, address: 10.0.0.3, instanceId: physical, rack: north}
ssh: {user: UNKNOWN, trustOnFirstUse: true, jump: {address: UNKNOWN, hostKey: UNKNOWN, privateKeyFile: UNKNOWN}}
secrets: {sshPrivateKey: UNKNOWN, password.shop: UNKNOWN}
kafka:
  {version: 4.4.0, mode: kraft, tls: {}, security: {}, config: {log.retention.hours: UNKNOWN},
   externalListeners: [{name: OUTSIDE, port: 9200, advertised: UNKNOWN, bootstrap: UNKNOWN}]}
topics: [{name: orders, config: {retention.ms: UNKNOWN}}]
users: {shop: {write: [orders]}}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"Instances events/instances", "hosts[0].instanceId"}, {"Host events/a", "connection.hostKey"}, {"Kafka events/kafka", "brokers[1].address"},
		{"Kafka events/kafka", `config["log.retention.hours"]`}, {"Topic events/orders", "brokers[0].address"}, {"User events/shop", "brokers[0].connection.jump.address"},
	} {
		if v := r.input(t, c[0], c[1]); !unknown.In(v.StringValue()) {
			t.Errorf("%s: %s is %v, want a placeholder", c[0], c[1], v)
		}
	}
	for _, c := range [][3]string{
		{"Instances events/instances", "hosts[1].instanceId", "42"}, {"Instances events/instances", "hosts[2].data[0]", "kafka"},
		{"Kafka events/kafka", "cluster", "events-dev"}, {"Kafka events/kafka", "brokers[2].address", "10.0.0.3"},
		{"Kafka events/kafka", "brokers[2].connection.hostKey", "key of c"}, {"Host events/b", "connection.instanceId", "id of b"},
	} {
		if v := r.input(t, c[0], c[1]); v.StringValue() != c[2] {
			t.Errorf("%s: %s is %v, want %s", c[0], c[1], v, c[2])
		}
	}
	for _, name := range []string{clusterresource.BootstrapOutput, clusterresource.InventoryOutput} {
		if r.outputs[name].Known {
			t.Errorf("the output %s is %v, want it to be unknown", name, r.outputs[name].Value)
		}
	}
}

func TestCluster_PreviewsMirrorOfUnknownCluster(t *testing.T) {
	r, err := construct(t, `
machines: [{name: a, address: UNKNOWN, instanceId: UNKNOWN}]
ssh: {agent: true, trustOnFirstUse: true}
kafka: {version: 4.4.0, mode: kraft, allowAnonymous: true}
secrets: {connect.oldMirror: UNKNOWN}
connect:
  mirrors:
    - {name: old, topics: [orders], from: {bootstrap: UNKNOWN, caCertificate: UNKNOWN, user: mirror, password: oldMirror, mechanism: UNKNOWN}}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"bootstrap", "caCertificate", "mechanism"} {
		if v := r.input(t, "Connectors events/connectors", "mirrors[0].from."+key); !unknown.In(v.StringValue()) {
			t.Errorf("from.%s is %v, want a placeholder", key, v)
		}
	}
}

func TestCluster_KeepsSecretsSecret(t *testing.T) {
	r, err := construct(t, `{machines: [{name: a, address: 10.0.0.1, instanceId: a}],
ssh: {trustOnFirstUse: true}, secrets: {sshPrivateKey: SECRET key}}`,
		map[string]string{"weir:sshPrivateKey": "the stack's key", "weir:sudoPassword": "the stack's password"})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"connection.privateKey": "SECRET key", "connection.sudoPassword": "the stack's password"} {
		if v := r.input(t, "Host events/a", path); !v.IsSecret() || v.SecretValue().Element.StringValue() != want {
			t.Errorf("%s is %v, want the secret %q", path, v, want)
		}
	}
	for _, name := range []string{clusterresource.InventoryOutput, clusterresource.UsersOutput} {
		if o := r.outputs[name]; !o.Known || !o.Secret {
			t.Errorf("the output %s is %+v, want a known secret", name, o)
		}
	}
}

func TestCluster_RejectsInvalidInputs(t *testing.T) {
	const valid = `machines: [{name: a, address: UNKNOWN, instanceId: UNKNOWN}]
ssh: {agent: true, trustOnFirstUse: true}
`
	for _, c := range []struct{ name, inputs, want string }{
		{"no way to verify the host key", `{machines: [{name: a, address: UNKNOWN, instanceId: a}], ssh: {agent: true}}`,
			"machines[0].hostKey: is required to verify the machine's identity; alternatively"},
		{"no instance id", strings.Replace(valid, ", instanceId: UNKNOWN", "", 1), "machines[0].instanceId: is required"},
		{"anonymous clients", valid + `kafka: {mode: kraft, version: 4.4.0}`, "add allowAnonymous: true under kafka"},
		{"unknown list", `{machines: UNKNOWN}`, "machines: must be known during the preview"},
		{"unknown name", `{machines: [{name: UNKNOWN, address: UNKNOWN}]}`, "machines[0].name: must be known during the preview"},
		{"unknown number", valid + `zookeeper: {clientPort: UNKNOWN}`, "zookeeper.clientPort: must be known during the preview"},
		{"unknown version", valid + `kafka: {mode: kraft, version: UNKNOWN}`, "kafka.version: must be known during the preview"},
		{"unknown trust", `ssh: {trustOnFirstUse: UNKNOWN}`, "ssh.trustOnFirstUse: must be true or false"},
		{"known mistake next to unknown values", valid + `kafka: {mode: kraft, version: 4.4.0, heap: much}`, "kafka.heap: "},
		{"name of another cluster", valid + `name: taken`, "already the name of the cluster of resource audit"},
		{"misspelled key", valid + `kafkaa: {}`, "did you mean kafka?"},
		{"misspelled secret", valid + `secrets: {sudoPasword: x}`, "did you mean sudoPassword?"},
		{"secret outside secrets", valid + `kafka: {config: {a: SECRET value}}`, "kafka.config.a: is a secret, but would be stored in plaintext"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := construct(t, c.inputs, nil)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "SECRET") || unknown.In(err.Error()) {
				t.Errorf("got the error %v, want %q without secrets and placeholders", err, c.want)
			}
			if len(r.children) > 0 {
				t.Errorf("declared %q, want nothing", slices.Sorted(maps.Keys(r.children)))
			}
		})
	}
}
