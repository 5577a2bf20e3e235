package provider

import (
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/provision/fleet"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
)

// Each step is a separate run of the provider.
func TestTopic_RecordsAdoption(t *testing.T) {
	for steps, want := range map[string]bool{
		"create":                            false,
		"create rename":                     true,
		"create refresh+rename":             false,
		"create diff+create":                false,
		"exists create":                     true,
		"exists create refresh update":      true,
		"exists create refresh+rename":      true,
		"exists create keep+update":         true,
		"exists create keep+update update":  false,
		"exists keep+create refresh+rename": false,
		"exists keep+create keep+update":    true,
	} {
		t.Run(steps, func(t *testing.T) {
			b, state := kafkatest.StartTopicBroker(t), property.Map{}
			for step := range strings.FieldsSeq(steps) {
				state = runTopicStep(t, b, state, step)
			}
			s := adapter.Decode[TopicState](state)
			if got := value(s.Adopted); got != want {
				t.Errorf("got adopted %t, want %t", got, want)
			}
			s.DeleteData, s.Brokers[0].Connection.Container = new(true), new(true)
			for command, env := range map[string]*Env{"pulumi up": {Driver: PulumiCLI}, "ops up": {Options: Options{KeepData: true}}, "ops up --yes-delete-data": {}} {
				if got, want := (Topic{env}).retentionReason(s) != "", want && strings.HasSuffix(command, "up"); got != want {
					t.Errorf("%s: got the topic kept: %t, want %t", command, got, want)
				}
			}
		})
	}
}

func runTopicStep(t *testing.T, b *kafkatest.TopicBroker, state property.Map, step string) property.Map {
	env := &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}, Driver: PulumiCLI, CLI: plainCLI}
	defer env.Close()
	s, old, inputs := serveEnv(t.Context(), t, env), state.Delete("applied", "adopted"), property.NewMap(object{
		"name": text("t"), "partitions": property.New(1.0), "replicationFactor": property.New(1.0), "deleteData": property.New(!strings.HasPrefix(step, "keep")),
		"brokers": list(property.New(object{"machine": text("m1"), "address": text(b.Address), "connection": connectionAt("127.0.0.1")})),
	})
	store := func(outputs property.Map, err error) {
		if state = outputs; err != nil {
			t.Fatalf("%s: %v", step, err)
		}
	}
	for request := range strings.SplitSeq(step, "+") {
		switch request {
		case "exists":
			b.Put("t", kafkatest.Log{})
		case "create", "rename":
			res, err := s.Create(p.CreateRequest{Urn: urn("Topic") + resource.URN(strings.TrimPrefix(request, "create")), Properties: inputs})
			store(res.Properties, err)
		case "refresh":
			res, err := s.Read(p.ReadRequest{ID: "t", Urn: urn("Topic"), Inputs: old, Properties: state})
			store(res.Properties, err)
		case "diff":
			env.update.Declared.Add(urn("Topic"), inputs)
			_, err := s.Diff(p.DiffRequest{ID: "t", Urn: urn("Topic"), State: state, OldInputs: old, Inputs: inputs})
			store(state, err)
		case "update":
			res, err := s.Update(p.UpdateRequest{ID: "t", Urn: urn("Topic"), State: state, Inputs: inputs})
			store(res.Properties, err)
		}
	}
	return state
}
