package provider

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/auto/optup"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider/internal/update"
	"weir/infra/weir"
	"weir/provision/component/catalog"
	"weir/provision/fleet"
	"weir/provision/remote"
)

func TestEngine_DeletionSparesWhatAnotherResourceManages_WithPulumi(t *testing.T) {
	t.Parallel()
	first, second := startJobHost(t, "m1"), startJobHost(t, "m1")
	binary := fakeBinary(t)
	var name string
	var at *jobHost
	s := newStack(t, func(ctx *pulumi.Context) error {
		_, err := weir.NewJob(ctx, name, jobOn(at, binary))
		return err
	})
	for _, c := range []struct {
		resource string
		at       *jobHost
		stopped  bool
	}{{"producer", first, false}, {"renamed", first, false}, {"moved", second, true}} {
		name, at = c.resource, c.at
		output, err := runUp(t, s)
		if err != nil {
			t.Fatal(err, output)
		}
		if first.stopped() != c.stopped {
			t.Errorf("resource %s: the job on the first machine was stopped: %t, want %t\n%s", name, first.stopped(), c.stopped, output)
		}
	}
}

func TestEngine_ReplacementKeepsWhatItAdopts_WithPulumi(t *testing.T) {
	t.Parallel()
	m := startJobHost(t, "m1")
	s := newStack(t, func(ctx *pulumi.Context) error {
		job := jobOn(m, "")
		_, err := weir.NewHost(ctx, "m1", &weir.HostArgs{Cluster: job.Cluster, Machine: job.Machine, Connection: job.Connection})
		return err
	})
	if output, err := runUp(t, s); err != nil {
		t.Fatal(err, output)
	}
	res, err := s.Up(t.Context(), optup.Replace([]string{"urn:pulumi:test::weir::weir:index:Host::m1"}))
	if err != nil || !strings.Contains(res.StdOut, "nothing is removed from the machines") {
		t.Errorf("got error %v, want the deletion of the replaced host skipped\n%s", err, res.StdOut)
	}
}

// typeSpec is a type in the provider's schema.
type typeSpec struct {
	Ref                         string `json:"$ref"`
	Type                        string
	Items                       *typeSpec
	Properties, InputProperties map[string]typeSpec
	Required, RequiredInputs    []string
	IsComponent                 bool
}

// example returns a value with the required properties, in which every string is word.
func (s typeSpec) example(types map[string]typeSpec, word string) property.Value {
	switch {
	case s.Ref != "":
		return types[strings.TrimPrefix(s.Ref, "#/types/")].example(types, word)
	case s.Items != nil:
		return list(s.Items.example(types, word))
	case s.Type == "string":
		return text(word)
	case s.Type == "integer":
		return property.New(1.0)
	}
	all := object{}
	for _, name := range s.Required {
		all[name] = s.Properties[name].example(types, word)
	}
	return property.New(all)
}

// The end-to-end scenario Program_KeepsDeclaredObjects has the real engine send these sequences, for fewer types.
func TestHandover_CoversEveryResourceType(t *testing.T) {
	var spec struct{ Resources, Types map[string]typeSpec }
	if err := json.Unmarshal(schema, &spec); err != nil {
		t.Fatal(err)
	}
	for token, r := range spec.Resources {
		if r.IsComponent || catalog.IsPhase(token) { // neither manages an object
			continue
		}
		kind, inputs := strings.TrimPrefix(token, "weir:index:"), typeSpec{Properties: r.InputProperties, Required: r.RequiredInputs}
		if kind == "Topic" || kind == "User" { // end-to-end tests cover them without brokers
			inputs.Required = append(inputs.Required, "brokers")
		}
		same := inputs.example(spec.Types, "127.0.0.1").AsMap().Set("deleteData", property.New(true))
		for name, c := range map[string]struct {
			check                  p.CheckRequest
			created, removed, data bool
		}{
			"rename":              {check: p.CheckRequest{Urn: urn(kind) + "2", Inputs: same}, created: true},
			"replace":             {check: p.CheckRequest{Urn: urn(kind), Inputs: same}, created: true},
			"deleteBeforeReplace": {check: p.CheckRequest{Urn: urn(kind), Inputs: same}, removed: slices.Contains([]string{"Machine", "Job", "SparkJob", "Connectors"}, kind)},
			"killed rename":       {check: p.CheckRequest{Urn: urn(kind) + "2", State: same, Inputs: same}},
			"killed replacement":  {check: p.CheckRequest{Urn: urn(kind), State: same, Inputs: same}},
			"another object":      {check: p.CheckRequest{Urn: urn(kind), Inputs: inputs.example(spec.Types, "127.0.0.2").AsMap()}, created: true, removed: true, data: true},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				var removed, data bool
				provider := update.WithHandover(p.Provider{
					Check: func(_ context.Context, req p.CheckRequest) (p.CheckResponse, error) {
						return p.CheckResponse{Inputs: req.Inputs}, nil
					},
					Create: returning[p.CreateRequest, p.CreateResponse](nil),
					Delete: func(_ context.Context, req p.DeleteRequest) error {
						removed, data = true, update.DeletesData(req.Properties)
						return nil
					},
				}, registered(t, &Env{}).update)
				_, _ = provider.Check(t.Context(), c.check)
				if c.created {
					_, _ = provider.Create(t.Context(), p.CreateRequest{Urn: c.check.Urn, Properties: c.check.Inputs})
				}
				if err := provider.Delete(t.Context(), p.DeleteRequest{Urn: urn(kind), Properties: same}); err != nil || removed != c.removed || data != c.data {
					t.Errorf("got removed %t, data deleted %t, error %v; want %t, %t", removed, data, err, c.removed, c.data)
				}
			})
		}
	}
}

func TestSuccessors_ComparesClusterIDsOfOtherBrokers(t *testing.T) {
	topicIn := func(id string) property.Map {
		broker := sarama.NewMockBroker(t, 1)
		t.Cleanup(broker.Close)
		metadata := &sarama.MetadataResponse{Version: 7, ClusterID: &id, ControllerID: 1}
		metadata.AddBroker(broker.Addr(), 1)
		metadata.AddTopicPartition("t", 0, 1, []int32{1}, []int32{1}, nil, sarama.ErrNoError)
		broker.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}, {ApiKey: 32, MaxVersion: 2}}),
			"MetadataRequest":    sarama.NewMockWrapper(metadata),
			"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{
				{Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: "min.insync.replicas", Value: "1"}}},
			}}),
		})
		return topicAt(broker).Set("deleteData", property.New(true))
	}
	for id, want := range map[string]int{"same": 1, "another": 0} {
		env := registered(t, &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}})
		defer env.Close()
		env.update.Declared.Add(urn("Topic")+"2", topicIn(id))
		if got, _, err := env.update.Successors(t.Context(), p.DeleteRequest{Urn: urn("Topic"), Properties: topicIn("same")}); err != nil || len(got) != want {
			t.Errorf("%s cluster: got %v, %v; want %d successors", id, got, err, want)
		}
	}
}

// The state has the cluster "old" with the topics a and b. Each request is a verb, a resource and optionally an address.
func TestHandover_ChildrenOfClusterResource(t *testing.T) {
	const refresh = "read old/kafka, read old/a, read old/b, "
	for name, c := range map[string]struct{ requests, want string }{
		"only the old topic is targeted":     {"construct new/a, delete old/a", "refused"},
		"only the old brokers are targeted":  {"construct new/kafka, delete old/kafka", "refused"},
		"another cluster is not targeted":    {"construct old/kafka, construct other/a, delete old/a", "old/a"},
		"another cluster has the same topic": {"construct other/a, check other/a 127.0.0.2, delete old/a", "old/a"},
		"destroy with the program":           {"construct old/kafka, delete old/kafka", "old/kafka"},
		"rename with a new address":          {"check new/kafka 127.0.0.2, create new/kafka, delete old/kafka", ""},
		"rename that removes a topic":        {refresh + "check new/kafka, create new/kafka, check new/a, delete old/kafka", "old/b"},
		"replacement that removes a topic":   {refresh + "read other/c, check old/kafka, create old/kafka, check old/a, delete old/kafka", "old/b"},
		"replacement of only the brokers":    {refresh + "construct old/a, construct old/b, check old/kafka, create old/kafka, delete old/kafka", ""},
		"deleteBeforeReplace":                {refresh + "check old/kafka, delete old/kafka", ""},
	} {
		env, got := registered(t, &Env{}), []string{}
		provider := update.WithHandover(p.Provider{
			Read: func(_ context.Context, req p.ReadRequest) (p.ReadResponse, error) {
				return p.ReadResponse{ID: "id", Properties: req.Properties}, nil
			},
			Check: func(_ context.Context, req p.CheckRequest) (p.CheckResponse, error) {
				return p.CheckResponse{Inputs: req.Inputs}, nil
			},
			Create: returning[p.CreateRequest, p.CreateResponse](nil),
			Delete: func(_ context.Context, req p.DeleteRequest) error { got = append(got, req.Urn.Name()); return nil },
		}, env.update)
		for request := range strings.SplitSeq(c.requests, ", ") {
			words := append(strings.Fields(request), "127.0.0.1")
			switch urn, inputs := childAt(words[1], words[2]); words[0] {
			case "construct":
				env.update.Clusters.Store(update.ScopeOf(urn), update.ScopeOf(urn))
				env.update.Constructed.Add(urn, inputs)
			case "read":
				_, _ = provider.Read(t.Context(), p.ReadRequest{Urn: urn, Properties: inputs})
			case "check":
				_, _ = provider.Check(t.Context(), p.CheckRequest{Urn: urn, Inputs: inputs})
			case "create":
				_, _ = provider.Create(t.Context(), p.CreateRequest{Urn: urn, Properties: inputs})
			case "delete":
				if provider.Delete(t.Context(), p.DeleteRequest{Urn: urn, Properties: inputs}) != nil {
					got = append(got, "refused")
				}
			}
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got the deletions %q, want %q", name, got, c.want)
		}
	}
}

// childAt returns the brokers or a topic of a Cluster resource with one machine.
func childAt(name, address string) (resource.URN, property.Map) {
	const prefix = "urn:pulumi:test::weir::weir:index:Cluster$weir:index:"
	inputs := property.NewMap(object{"brokers": list(property.New(object{"machine": text("m1"), "connection": property.New(object{"address": text(address)})}))})
	if _, topic, _ := strings.Cut(name, "/"); topic != "kafka" {
		return resource.URN(prefix + "Topic::" + name), inputs.Set("name", text(topic))
	}
	return resource.URN(prefix + "Kafka::" + name), inputs.Set("cluster", text("events"))
}

func TestDuplicateOf(t *testing.T) {
	first, inputs := childAt("one/a", "127.0.0.1")
	second, elsewhere := childAt("two/a", "127.0.0.2")
	unknown := inputs.Set("partitions", property.New(property.Computed))
	for name, c := range map[string]struct {
		first, second property.Map
		want          resource.URN
	}{
		"same brokers":       {inputs, inputs, first},
		"same provider":      {inputs.Delete("brokers"), inputs.Delete("brokers"), first},
		"another cluster":    {inputs, elsewhere, ""},
		"another topic":      {inputs, inputs.Set("name", text("b")), ""},
		"only one is client": {inputs, inputs.Delete("brokers"), ""},
		"unknown inputs":     {unknown, unknown, ""},
	} {
		env := registered(t, &Env{})
		env.update.Declared.Add(first, c.first)
		env.update.Declared.Add(second, c.second)
		if got := env.duplicateOf(second, c.second); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func returning[Req, Res any](err error) func(context.Context, Req) (Res, error) {
	return func(context.Context, Req) (res Res, _ error) { return res, err }
}
