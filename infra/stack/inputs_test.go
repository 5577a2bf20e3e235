package stack_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"go.yaml.in/yaml/v3"

	"weir/infra/provider"
	"weir/infra/stack"
	"weir/infra/stack/component/hdfs"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/testenv/golden"
)

// examples returns the weir:cluster value of every valid example stack file as JSON, keyed by name. Jobs and
// SSH settings are stripped, because they would need binaries and keys.
func examples(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, pattern := range []string{"parse/testdata/*.yaml", "../../docs/examples/*.yaml", "../../ops/internal/draft/testdata/released/*.yaml"} { // the last file of a name counts
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: no stack files: %v", pattern, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			name := strings.TrimPrefix(strings.TrimSuffix(filepath.Base(file), ".yaml"), "Pulumi.")
			if _, err := parse.File(parsetest.Source(name), text); err != nil {
				continue // skip examples that are invalid on purpose
			}
			var doc struct {
				Config map[string]map[string]any `yaml:"config"`
			}
			if err := yaml.Unmarshal(text, &doc); err != nil {
				t.Fatal(err)
			}
			cluster := doc.Config["weir:cluster"]
			delete(cluster, "jobs")
			cluster["ssh"] = map[string]any{"agent": true, "insecureIgnoreHostKey": true}
			inJSON, err := json.Marshal(cluster)
			if err != nil {
				t.Fatal(err)
			}
			all[name] = string(inJSON)
		}
	}
	return all
}

// declare runs the program for a cluster and returns the inputs of its machine-level resources, keyed by type
// and name.
func declare(t *testing.T, name, cluster, root string) map[string]property.Map {
	t.Helper()
	d := resourceRecorder{inputs: map[string]property.Map{}}
	err := pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", name, &d), func(info *pulumi.RunInfo) {
		info.Config = map[string]string{"weir:cluster": cluster}
	})
	if err != nil {
		t.Fatal(err)
	}
	return d.inputs
}

// Stacks created by earlier versions have these inputs in their state. Any difference would show up as a change
// to the cluster.
func TestProgram_ResourceInputsAreStable(t *testing.T) {
	for name, cluster := range examples(t) {
		inputs := declare(t, name, cluster, "/project")
		for kind, servers := range map[string]string{"weir:index:ZooKeeper zookeeper": "members", "weir:index:Kafka kafka": "brokers", "weir:index:Hdfs hdfs": "dataNodes"} {
			if _, declared := inputs[kind]; !declared {
				continue
			}
			var list []property.Value
			for _, server := range inputs[kind].Get(servers).AsArray().All {
				list = append(list, property.New(server.AsMap().Delete("connection")))
			}
			inputs[kind] = inputs[kind].Set(servers, property.New(list)).Delete("topicMinInsyncReplicas") // the provider does not diff it
			t.Run(name+"/"+servers, func(t *testing.T) {
				text, err := json.MarshalIndent(plain(property.New(inputs[kind])), "", "  ")
				if err != nil {
					t.Fatal(err)
				}
				golden.Compare(t, filepath.Join("inputs", name+"-"+servers), string(text)+"\n")
			})
		}
	}
}

// Preflight checks and the inventory use specs built from the config, while the provider builds its specs from
// the resource inputs. The two must match.
func TestProgram_ProviderSpecsMatchConfig(t *testing.T) {
	for name, cluster := range examples(t) {
		t.Run(name, func(t *testing.T) {
			config, err := parse.Cluster(config.Source{Stack: name, Root: "/project", Home: "/home/fams", Cluster: []byte(cluster)})
			if err != nil {
				t.Fatal(err)
			}
			inputs := declare(t, name, cluster, "/project")
			if config.ZooKeeper != nil {
				ensemble := decoded[provider.ZooKeeperArgs](t, inputs["weir:index:ZooKeeper zookeeper"])
				sameSpec(t, ensemble.Spec(), config.ZooKeeperSpec().WithDefaults())
			}
			if config.Kafka != nil {
				brokers := decoded[provider.KafkaArgs](t, inputs["weir:index:Kafka kafka"])
				sameSpec(t, brokers.Spec(), config.KafkaSpec().WithDefaults())
			}
			if config.HDFS != nil {
				fileSystem := decoded[provider.HdfsArgs](t, inputs["weir:index:Hdfs hdfs"])
				sameSpec(t, fileSystem.Spec(), hdfs.Spec(config).WithDefaults())
			}
		})
	}
}

// decoded decodes a resource's inputs the way the provider does.
func decoded[A any](t *testing.T, inputs property.Map) *A {
	t.Helper()
	a, failures, err := infer.DefaultCheck[A](t.Context(), inputs)
	if err != nil || len(failures) > 0 {
		t.Fatalf("%v %v", failures, err)
	}
	return &a
}

// sameSpec compares two specs, ignoring the release digest, which the provider computes separately.
func sameSpec[S any](t *testing.T, got, want S) {
	t.Helper()
	digest := regexp.MustCompile(`"Digest": "[0-9a-f]*"`)
	var texts []string
	for _, s := range []S{got, want} {
		text, err := json.MarshalIndent(s, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, digest.ReplaceAllString(string(text), ""))
	}
	if texts[0] != texts[1] {
		t.Errorf("the provider has\n%s\nand the config says\n%s", texts[0], texts[1])
	}
}

// plain converts a property value to types that encoding/json can marshal.
func plain(v property.Value) any {
	switch {
	case v.IsMap():
		all := map[string]any{}
		for key, item := range v.AsMap().All {
			all[key] = plain(item)
		}
		return all
	case v.IsArray():
		var all []any
		for _, item := range v.AsArray().All {
			all = append(all, plain(item))
		}
		return all
	case v.IsNumber():
		return v.AsNumber()
	case v.IsBool():
		return v.AsBool()
	}
	return v.AsString()
}
