package stack_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/blang/semver"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider"
	"weir/infra/stack"
	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/fleet"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// declaredCluster sets every value that a preflight check can depend on.
const declaredCluster = `{
  "name": "test",
  "machines": [
    {"name": "a", "address": "10.0.0.1", "architecture": "amd64"},
    {"name": "b", "address": "10.0.0.2", "architecture": "arm64"},
    {"name": "c", "address": "10.0.0.3", "architecture": "amd64"}
  ],
  "ssh": {"agent": true, "insecureIgnoreHostKey": true},
  "java": {"install": false},
  "os": {"openFiles": "keep", "swappiness": 10, "transparentHugePages": "never"},
  "zookeeper": {"members": {"a": 1, "b": 2}, "clientPort": 2281, "peerPort": 2988, "electionPort": 3988, "tickTime": 3000, "initLimit": 7, "syncLimit": 4, "adopt": true, "heap": "300m", "jvmOptions": "-XX:+UseSerialGC", "user": "keeper", "configDir": "/srv/conf/zk", "dataDir": "/srv/zk", "config": {"maxClientCnxns": 9}},
  "kafka": {"brokers": {"b": 5, "c": 6}, "port": 9192, "bind": "0.0.0.0", "chroot": "/forum", "adopt": true, "heap": "700m", "user": "broker", "plain": true, "dataDir": "/srv/kafka", "config": {"num.partitions": 3}},
  "monitoring": {"prometheus": "c", "retention": "4w", "interval": "15s", "alertmanager": "10.0.0.9:9093", "alerts": {"LagGrows": "off", "BrokerDown": "5m0s"}},
  "hdfs": {"nameNode": "c", "replication": 2, "dataNodeHeap": "200m"},
  "topics": [{"name": "t"}],
  "jobs": [{"name": "producer", "kind": "producer", "machine": "a", "topic": "t"}]
}`

// Preflight derives the desired states from the config, and the provider derives them from the resource inputs.
// They must match, or preflight would check a different cluster than the one that is deployed.
func TestSubjects_MatchProviderStates(t *testing.T) {
	root := t.TempDir()
	for _, program := range []string{"weir-producer", "weir-exporter"} {
		file := filepath.Join(root, "bin", "jobs", "linux-amd64", program)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("a program"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	config, err := parse.Cluster(config.Source{Stack: "test", Root: root, Cluster: []byte(declaredCluster)})
	if err != nil {
		t.Fatal(err)
	}
	subjects, err := catalog.Subjects(config, root)
	if err != nil {
		t.Fatal(err)
	}
	var checked []string
	for _, s := range subjects {
		for _, state := range s.States {
			for _, f := range state.AllFiles() {
				if f.Once {
					f.Content = "written once"
				}
				checked = append(checked, s.Host.Name+" "+f.Path+"\n"+comparable(f.Path, f.Content))
			}
			for _, d := range state.Directories {
				checked = append(checked, s.Host.Name+" "+d.Path)
			}
		}
	}
	if taken := slices.ContainsFunc(subjects[1].States[1].Services, func(v machine.Service) bool { return v.Takeover != nil }); !taken {
		t.Error("a server that is to be taken over would be refused for the ports that it holds")
	}
	slices.Sort(checked)
	if built := built(t, root); !slices.Equal(checked, built) {
		t.Errorf("a preflight asks about\n%s\n\nand the provider builds\n%s", strings.Join(checked, "\n"), strings.Join(built, "\n"))
	}
}

// built returns the files and directories that the provider renders for each machine from the program's
// resources.
func built(t *testing.T, root string) []string {
	t.Helper()
	var all []string
	for _, machines := range rendered(t, root, declaredCluster) {
		for name, made := range machines.All {
			for path, f := range made.AsMap().Get("files").AsMap().All {
				all = append(all, name+" "+path+"\n"+comparable(path, f.AsMap().Get("content").AsString()))
			}
			for path := range made.AsMap().Get("directories").AsMap().All {
				all = append(all, name+" "+path)
			}
		}
	}
	slices.Sort(all)
	return all
}

// rendered returns the "machines" input that the provider computes for each resource, keyed by type and name.
func rendered(t *testing.T, root, cluster string) map[string]property.Map {
	t.Helper()
	d := resourceRecorder{inputs: map[string]property.Map{}}
	err := pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
		info.Config = map[string]string{"weir:cluster": cluster, "weir:kafka.ssl.keystore.password": "x", "weir:kafka.listener.name.broker.scram-sha-512.sasl.jaas.config": "y"}
	})
	if err != nil {
		t.Fatal(err)
	}
	server := serve(t)
	all := map[string]property.Map{}
	for token, inputs := range d.inputs {
		res, err := server.Check(p.CheckRequest{Urn: resource.URN("urn:pulumi:test::weir::" + strings.Replace(token, " ", "::", 1)), Inputs: inputs})
		if err != nil || len(res.Failures) > 0 {
			t.Fatalf("%s: %v %v", token, res.Failures, err)
		}
		if machines := res.Inputs.Get("machines"); machines.IsMap() { // a phase has none
			all[token] = machines.AsMap()
		}
	}
	return all
}

// comparable strips the jobs' command lines, which preflight does not check.
func comparable(path, content string) string {
	lines := slices.DeleteFunc(strings.Split(content, "\n"), func(line string) bool {
		return strings.HasPrefix(line, "ExecStart=") && strings.Contains(path, "weir-job")
	})
	return strings.Join(lines, "\n")
}

// resourceRecorder is a Pulumi mock that records the inputs of machine-level resources, keyed by type and name.
type resourceRecorder struct {
	mu     sync.Mutex
	inputs map[string]property.Map
}

func (d *resourceRecorder) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if kind, ours := strings.CutPrefix(args.TypeToken, "weir:index:"); ours && kind != "Topic" && kind != "User" && kind != "Connectors" {
		d.inputs[args.TypeToken+" "+args.Name] = resource.FromResourcePropertyMap(args.Inputs)
	}
	if args.TypeToken == "weir:index:Kafka" && args.Inputs.HasValue("security") { // clients get certificates from this output
		ca, err := certificate.NewCA("test", time.Now())
		outputs := args.Inputs.Copy()
		outputs["authority"] = resource.NewPropertyValue(map[string]any{"certificate": ca.Certificate, "privateKey": ca.Key})
		return args.Name, outputs, err
	}
	return args.Name, args.Inputs, nil
}

func (*resourceRecorder) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) { return nil, nil }

func serve(t *testing.T) integration.Server {
	t.Helper()
	pool := remote.NewPool(remote.WithDialer(remotetest.LoopbackDialer{}))
	t.Cleanup(func() { _ = pool.Close() })
	made, err := provider.New(&provider.Env{Fleet: &fleet.Fleet{Pool: pool, Holder: "a test"}, Store: &release.Store{Dir: t.TempDir()}})
	if err != nil {
		t.Fatal(err)
	}
	server, err := integration.NewServer(t.Context(), provider.Name, semver.MustParse(provider.Version), integration.WithProvider(made))
	if err != nil {
		t.Fatal(err)
	}
	return server
}
