package provider

import (
	"context"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/parse"
	stackprogram "weir/infra/stack/program"
	"weir/infra/stack/stacktest"
)

// carriedSections maps the sections whose keys package carry copies to the resource types that must receive them.
var carriedSections = map[string][]string{
	"Config.ssh":        {"Host"},
	"Config.os":         {"Host"},
	"Config.zookeeper":  {"ZooKeeper"},
	"Config.kafka":      {"Kafka"},
	"Config.hdfs":       {"Hdfs"},
	"Config.spark":      {"Spark", "SparkJob"},
	"Config.connect":    {"Connect", "Connectors"},
	"Config.backups":    {"Job"},
	"Config.monitoring": {"Monitoring"},
	"Config.topics":     {"Topic"},
	"Config.jobs":       {"Job", "SparkJob"},
}

// notInputs lists the keys of those sections that are not passed to their resources.
var notInputs = []string{
	"SSH.port", "SSH.config", // the parser applies them to the machines
	"OS.skipChecks", "Topic.needsAllReplicas", "Kafka.allowAnonymous", // only the checks use them
}

// notInSpecs lists the keys that the provider reads directly from the inputs, where the compiler checks their names.
var notInSpecs = []string{
	"Kafka.balance", "Kafka.balanceTraffic", "Kafka.deleteData", "Kafka.receipt", "TLS.authority", "TLS.sign",
	"Release.archive", "Release.sha256", "HDFS.deleteData", "Topic.deleteData", "Job.jar",
}

// Package carry skips a field whose name or kind differs between two layers. This test gives each key a new value,
// which must change the inputs of its resource, and the spec that the provider builds from them.
func TestKeys_ReachTheProvider(t *testing.T) {
	text, err := os.ReadFile("testdata/every-section.yaml")
	if err != nil {
		t.Fatal(err)
	}
	tried := map[string]bool{}
	inInputs := map[string]bool{}
	inSpecs := map[string]bool{}
	for cluster := range strings.SplitSeq(string(text), "---\n") {
		c := parseCluster(t, cluster)
		before := layersOf(t, c)
		if !reflect.DeepEqual(before, layersOf(t, c)) {
			t.Fatal("got different resources from the same config, so a difference proves nothing")
		}
		for i, v := range stacktest.Values(&c) {
			key := v.Key()
			kinds := carriedSections[v.Keys[0]]
			if len(kinds) == 0 || inSpecs[key] {
				continue
			}
			tried[key] = true
			t.Run(key, func(t *testing.T) {
				changed := parseCluster(t, cluster)
				setOtherValue(stacktest.Values(&changed)[i].Field)
				after := layersOf(t, changed)
				for _, kind := range kinds {
					inInputs[key] = inInputs[key] || !reflect.DeepEqual(before.inputs[kind], after.inputs[kind])
					inSpecs[key] = inSpecs[key] || !reflect.DeepEqual(before.specs[kind], after.specs[kind])
				}
			})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(tried)) {
		wantInput := !slices.Contains(notInputs, key)
		wantSpec := wantInput && !slices.Contains(notInSpecs, key)
		switch {
		case inInputs[key] != wantInput:
			t.Errorf("%s reaches the resource's inputs: got %t, want %t; check its field names, or notInputs",
				key, inInputs[key], wantInput)
		case inSpecs[key] != wantSpec:
			t.Errorf("%s reaches the provider's spec: got %t, want %t; check its field names, or notInSpecs",
				key, inSpecs[key], wantSpec)
		}
	}
	checkEverySectionTried(t, tried)
}

// checkEverySectionTried fails if the test's clusters lack a section, unless its keys are all passed without package
// carry.
func checkEverySectionTried(t *testing.T, tried map[string]bool) {
	sections := []string{"Config", "Machine", "Containers", "Java", "TopicRules", "User", "ACL"}
	for key := range tried {
		section, _, _ := strings.Cut(key, ".")
		sections = append(sections, section)
	}
	for _, key := range catalog.Keys() {
		if section, _, _ := strings.Cut(key.Name, "."); !slices.Contains(sections, section) {
			t.Errorf("%s was not tried; add its section to testdata/every-section.yaml and carriedSections", key.Name)
		}
	}
}

func parseCluster(t *testing.T, cluster string) config.Config {
	t.Helper()
	c, err := parse.Cluster(config.Source{Stack: "test", Root: "/project", Cluster: []byte(cluster)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// setOtherValue changes a value. The result need not be valid, but a machine name is replaced by another one.
func setOtherValue(v reflect.Value) {
	const step = 7 // adding 1 to an unset number would often give its default
	switch {
	case v.Kind() == reflect.String && v.String() == "a":
		v.SetString("b")
	case v.Kind() == reflect.String:
		v.SetString(v.String() + "7")
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Type() == reflect.TypeFor[config.Duration]():
		v.SetInt(v.Int() + step*1e9)
	case v.CanInt():
		v.SetInt(v.Int() + step)
	case v.Kind() == reflect.Pointer: // a boolean that defaults to true
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice && v.Len() > 1:
		v.SetLen(v.Len() - 1)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.Append(v, reflect.ValueOf("b")))
	default:
		entry := reflect.New(v.Type().Elem()).Elem()
		setOtherValue(entry)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("b"), entry)
	}
}

// layers is a Pulumi mock that records the resources' inputs and specs, by type and name.
type layers struct {
	mu     sync.Mutex
	inputs map[string]map[string]resource.PropertyMap
	specs  map[string]map[string]any
}

// layersOf declares the resources of a config, without validating it.
func layersOf(t *testing.T, c config.Config) *layers {
	t.Helper()
	l := &layers{inputs: map[string]map[string]resource.PropertyMap{}, specs: map[string]map[string]any{}}
	err := pulumi.RunErr(func(ctx *pulumi.Context) error {
		_, err := stackprogram.Declare(declare.New(ctx, c.Root, c, catalog.Inventory(c, c.Root)))
		return err
	}, pulumi.WithMocks("weir", "test", l))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func (*layers) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) { return nil, nil }

func (l *layers) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	kind := strings.TrimPrefix(args.TypeToken, "weir:index:")
	spec, err := specOfInputs(kind, resource.FromResourcePropertyMap(args.Inputs))
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inputs[kind] == nil {
		l.inputs[kind] = map[string]resource.PropertyMap{}
		l.specs[kind] = map[string]any{}
	}
	l.inputs[kind][args.Name] = args.Inputs
	l.specs[kind][args.Name] = spec
	outputs := args.Inputs.Copy()
	if kind == "Kafka" { // the clients' certificates depend on this output
		outputs["authority"] = resource.NewPropertyValue(map[string]any{"certificate": "ca", "privateKey": "key"})
	}
	return args.Name, outputs, err
}

// specOfInputs returns the spec that the provider builds from the inputs of a resource.
func specOfInputs(kind string, inputs property.Map) (any, error) {
	switch kind {
	case "Host":
		return convertInputs(inputs, func(h *HostArgs) []any {
			return []any{h.OS.settings(), h.Connection.Host(h.Machine)}
		})
	case "ZooKeeper":
		return convertInputs(inputs, (*ZooKeeperArgs).Spec)
	case "Kafka":
		return convertInputs(inputs, (*KafkaArgs).Spec)
	case "Hdfs":
		return convertInputs(inputs, (*HdfsArgs).Spec)
	case "Spark":
		return convertInputs(inputs, (*SparkArgs).Spec)
	case "SparkJob":
		return convertInputs(inputs, (*SparkJobArgs).Spec)
	case "Connect":
		return convertInputs(inputs, (*ConnectArgs).Spec)
	case "Connectors":
		return convertInputs(inputs, (*ConnectorsArgs).Set)
	case "Monitoring":
		return convertInputs(inputs, (*MonitoringArgs).Spec)
	case "Topic":
		return convertInputs(inputs, (*TopicArgs).topic)
	case "Job":
		return convertInputs(inputs, (*JobArgs).spec)
	}
	return nil, nil
}

func convertInputs[A, S any](inputs property.Map, convert func(*A) S) (any, error) {
	args, failures, err := infer.DefaultCheck[A](context.Background(), inputs)
	if err != nil {
		return nil, err
	}
	if len(failures) > 0 {
		return nil, fmt.Errorf("cannot decode %T: %v", args, failures)
	}
	return convert(&args), nil
}
