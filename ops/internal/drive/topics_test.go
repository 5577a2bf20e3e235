package drive

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/ops/internal/drive/state"
	"weir/provision/kafka/data/topics"
	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
)

func TestStack_RecordsTopicIDs(t *testing.T) {
	ctx, b, p := t.Context(), kafkatest.StartTopicBroker(t), Project{Root: t.TempDir()}
	must := func(_ any, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	must(p.Create())
	s, err := New(p, "lab", func(ctx *pulumi.Context) error {
		broker := map[string]any{"machine": "m1", "address": b.Address, "connection": map[string]any{"address": "127.0.0.1", "port": 1}}
		inputs := map[string]any{"name": "t", "partitions": 1, "replicationFactor": 1, "brokers": []any{broker}}
		return ctx.RegisterResource(state.TopicType, "t", pulumi.ToMap(inputs), &pulumi.CustomResourceState{})
	}, func(string) {})
	must(s, err)
	s = s.With(func(o *Options) { o.Network = networktest.New(t) })
	edit := func(change func(resource state.Object)) {
		must(s.Store.Edit(ctx, func(d state.Object) bool {
			for _, r := range d["resources"].([]any) {
				change(r.(state.Object))
			}
			return true
		}))
	}
	update := func(name string, wantNewID, wantAdopted bool) {
		newID := false
		must(s.Plan(ctx, s.WatchTopicIDs(&newID, nil)))
		must(s.Up(ctx, nil))
		edit(func(r state.Object) { delete(r, "stackTrace") }) // it would mark the topic as another program's
		if adopted := strings.Contains(string(s.state()), `"adopted":true`); newID != wantNewID || adopted != wantAdopted {
			t.Errorf("%s: got a new id: %t, adopted: %t; want %t, %t", name, newID, adopted, wantNewID, wantAdopted)
		}
	}
	recreate := func() { b.Delete("t"); b.Put("t", kafkatest.Log{}) }
	update("creation", false, false)
	edit(func(r state.Object) { outputs, _ := r["outputs"].(state.Object); delete(outputs, state.TopicIDOutput) })
	update("older state", true, false)
	update("no change", false, false)
	recreate()
	must(nil, s.RecordTopicIDs(ctx, []string{"t"}, func(name string) string { return topics.AwaitID(ctx, b.Admin(t), name) }))
	update("restored", false, false)
	recreate()
	update("recreated", true, true)
}
