package provider

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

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

		"create refresh update":                       false,
		"create recreated refresh":                    true,
		"create recreated update":                     true,
		"create recreated diff+create":                true,
		"create recreated refresh+rename":             true,
		"create recreated keep+update update refresh": false,
		"create older refresh":                        false,
		"create older refresh recreated refresh":      true,
		"create older update recreated refresh":       true,
	} {
		t.Run(steps, func(t *testing.T) {
			state, err := runTopicSteps(t, kafkatest.StartTopicBroker(t), steps)
			if err != nil {
				t.Fatal(err)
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

func TestTopic_UpdateDoesNotRecreate(t *testing.T) {
	for _, steps := range []string{"create deleted update", "create deleted preview+update"} {
		b := kafkatest.StartTopicBroker(t)
		_, err := runTopicSteps(t, b, steps)
		if exists := b.Delete("t"); exists || !strings.Contains(fmt.Sprint(err), "--refresh") {
			t.Errorf("%s: got %v and a topic: %t, want a refusal that names --refresh", steps, err, exists)
		}
	}
}

func TestTopic_DeletesOnlyItsOwnID(t *testing.T) {
	for steps, want := range map[string]bool{
		"create destroy":                   false,
		"create older destroy":             false,
		"create deleted destroy":           false,
		"create recreated destroy":         true,
		"create recreated refresh+destroy": true,
	} {
		b := kafkatest.StartTopicBroker(t)
		_, err := runTopicSteps(t, b, steps)
		if got := b.Delete("t"); err != nil || got != want {
			t.Errorf("%s: got the topic kept: %t, error %v; want %t", steps, got, err, want)
		}
	}
}

func TestTopic_AdoptedRecordsExpireOnlyWithConsent(t *testing.T) {
	for steps, want := range map[string]bool{
		"written SETTING+create":                    true,
		"written SETTING+preview+create":            true,
		"written create SETTING+update":             true,
		"written create SETTING+preview+update":     true,
		"written keep+create SETTING+update":        true,
		"create recreated written SETTING+update":   true,
		"written SETTING+consent+create":            false,
		"exists SETTING+create":                     true,
		"create written SETTING+update":             false,
		"create written refresh+SETTING+rename":     false,
		"written keep+create update SETTING+update": false,
	} {
		// The record is an hour old, so it is not yet due with the second setting.
		for _, setting := range []string{"retention.ms=1000", "retention.ms=86400000", "retention.bytes=1", "cleanup.policy=compact"} {
			steps := strings.Replace(steps, "SETTING", setting, 1)
			_, err := runTopicSteps(t, kafkatest.StartTopicBroker(t), steps)
			if (err != nil) != want || want && !strings.Contains(err.Error(), "this stack did not create") {
				t.Errorf("%s: got error %v, want a refusal: %t", steps, err, want)
			}
		}
	}
}

// runTopicSteps returns the result of the last step. The others must succeed.
func runTopicSteps(t *testing.T, b *kafkatest.TopicBroker, steps string) (state property.Map, err error) {
	for step := range strings.FieldsSeq(steps) {
		if err != nil {
			t.Fatalf("%s: before %s: %v", steps, step, err)
		}
		state, err = runTopicStep(t, b, state, step)
	}
	return state, err
}

func runTopicStep(t *testing.T, b *kafkatest.TopicBroker, state property.Map, step string) (_ property.Map, failed error) {
	env := &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}, Driver: PulumiCLI, CLI: plainCLI}
	defer env.Close()
	s, old, inputs := serveEnv(t.Context(), t, env), state.Delete("applied", "adopted", "topicId"), property.NewMap(object{
		"name": text("t"), "partitions": property.New(1.0), "replicationFactor": property.New(1.0), "deleteData": property.New(!strings.HasPrefix(step, "keep")),
		"brokers": list(property.New(object{"machine": text("m1"), "address": text(b.Address), "connection": connectionAt("127.0.0.1")})),
	})
	inputs = inputs.Set("requireConfirmation", property.New(false)) // only an adoption protects the records
	store := func(outputs property.Map, err error) { state, failed = outputs, errors.Join(failed, err) }
	preview := strings.Contains(step, "preview")
	for request := range strings.SplitSeq(step, "+") {
		if name, setting, found := strings.Cut(request, "="); found {
			inputs = inputs.Set("config", property.New(object{name: text(setting)}))
		}
		switch request {
		case "consent":
			env.ExpireRecords = []string{"t"}
		case "older":
			state = state.Delete("topicId")
		case "written":
			b.Put("t", kafkatest.Log{Ages: []time.Duration{time.Hour}})
		case "destroy":
			store(state, s.Delete(p.DeleteRequest{ID: "t", Urn: urn("Topic"), Properties: state}))
		case "deleted":
			b.Delete("t")
		case "recreated":
			b.Delete("t")
			fallthrough
		case "exists":
			b.Put("t", kafkatest.Log{})
		case "create", "rename":
			res, err := s.Create(p.CreateRequest{Urn: urn("Topic") + resource.URN(strings.TrimPrefix(request, "create")), Properties: inputs, DryRun: preview})
			store(res.Properties, err)
		case "refresh":
			res, err := s.Read(p.ReadRequest{ID: "t", Urn: urn("Topic"), Inputs: old, Properties: state})
			store(res.Properties, err)
		case "diff":
			env.update.Declared.Add(urn("Topic"), inputs)
			_, err := s.Diff(p.DiffRequest{ID: "t", Urn: urn("Topic"), State: state, OldInputs: old, Inputs: inputs})
			store(state, err)
		case "update":
			res, err := s.Update(p.UpdateRequest{ID: "t", Urn: urn("Topic"), State: state, Inputs: inputs, DryRun: preview})
			store(res.Properties, err)
		}
	}
	return state, failed
}
