package provider

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/blang/semver"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/fleet"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
)

// A created topic exists even if its replicas never get in sync. If the engine forgot the topic, it would never
// be deleted.
func TestTopicCreate_KeepsUnreadyTopicInState(t *testing.T) {
	for name, c := range map[string]struct {
		code sarama.KError
		kept bool
	}{
		"created":  {sarama.ErrNoError, true},
		"rejected": {sarama.ErrInvalidConfig, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			broker := mockCreateTopics(t, c.code)
			ctx := cancelOnce(t, func() bool { // the provider has gone on to wait for the replicas
				history := broker.History()
				return slices.ContainsFunc(history[:max(0, len(history)-1)], isCreation)
			})
			res, err := serveUntil(ctx, t).Create(p.CreateRequest{Urn: urn("Topic"), Properties: topicAt(broker)})
			if err == nil || (res.PartialState != nil) != c.kept {
				t.Fatalf("got %v and a state %v, want an error, and the topic kept: %t", err, res.PartialState, c.kept)
			}
			if got := at(res.Properties.Get("applied"), "partitions"); c.kept && got.AsNumber() != 1 {
				t.Errorf("applied partitions: got %v, want 1", got)
			}
		})
	}
}

// mockCreateTopics returns a mock broker that responds to CreateTopics with the given error code and never
// lists the topic in its metadata.
func mockCreateTopics(t *testing.T, code sarama.KError) *sarama.MockBroker {
	t.Helper()
	broker := sarama.NewMockBroker(t, 1)
	t.Cleanup(broker.Close)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 19, MaxVersion: 4}, {ApiKey: 32, MaxVersion: 2},
		}),
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(broker.Addr(), 1).SetLeader("other", 0, 1),
		"DescribeConfigsRequest": sarama.NewMockDescribeConfigsResponse(t),
		"CreateTopicsRequest": sarama.NewMockSequence(&sarama.CreateTopicsResponse{
			Version: 4, TopicErrors: map[string]*sarama.TopicError{"t": {Err: code}},
		}),
	})
	return broker
}

func topicAt(broker *sarama.MockBroker) property.Map { return topicAtAddress(broker.Addr()) }

func topicAtAddress(address string) property.Map {
	return property.NewMap(object{
		"name": text("t"), "partitions": property.New(1.0), "replicationFactor": property.New(1.0),
		"brokers": list(property.New(object{"machine": text("m1"), "address": text(address),
			"connection": connectionAt("127.0.0.1")})),
	})
}

func serveUntil(ctx context.Context, t *testing.T) integration.Server {
	t.Helper()
	pool := remote.NewPool()
	t.Cleanup(func() { _ = pool.Close() })
	return serveEnv(ctx, t, &Env{Fleet: &fleet.Fleet{Pool: pool}})
}

func serveEnv(ctx context.Context, t *testing.T, env *Env) integration.Server {
	t.Helper()
	env.Network = networktest.New(t)
	provider, err := New(env)
	if err != nil {
		t.Fatal(err)
	}
	server, err := integration.NewServer(ctx, Name, semver.MustParse(Version), integration.WithProvider(provider))
	if err != nil {
		t.Fatal(err)
	}
	return server
}

func TestTopicUpdate_PulumiReassignsOnlyAfterAnEdit(t *testing.T) {
	broker := kafkatest.StartTopicBroker(t)
	broker.Put("t", kafkatest.Log{})
	current := topicAtAddress(broker.Address)
	for name, c := range map[string]struct {
		applied              float64
		keep, moves, refused bool
	}{
		"edit":                  {applied: 1, moves: true},
		"keepReplicationFactor": {applied: 1, keep: true},
		"manual change":         {applied: 3, refused: true},
	} {
		plans := filepath.Join(t.TempDir(), "plans")
		env := &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}, Runs: &Runs{Plans: plans}, Driver: PulumiCLI, CLI: plainCLI}
		defer env.Close()
		state := current.Set("applied", property.New(object{"partitions": current.Get("partitions"), "replicationFactor": property.New(c.applied)}))
		grown := current.Set("replicationFactor", property.New(3.0)).Set("keepReplicationFactor", property.New(c.keep))
		_, err := serveEnv(t.Context(), t, env).Update(p.UpdateRequest{ID: "t", Urn: urn("Topic"), State: state, Inputs: grown, DryRun: true})
		if plan, _ := os.ReadFile(plans); (err != nil) != c.refused || bytes.Contains(plan, []byte("throttled reassignment")) != c.moves {
			t.Errorf("%s: got %v and the plan %s, want %+v", name, err, plan, c)
		}
	}
}

// After an interrupted update, the brokers are already in the state but may still be starting.
func TestTopicCreate_RetriesWhileBrokersStart(t *testing.T) {
	for code, again := range map[sarama.KError]bool{sarama.ErrInvalidReplicationFactor: true, sarama.ErrInvalidConfig: false} {
		broker := mockCreateTopics(t, code)
		retried := func() bool {
			return len(slices.DeleteFunc(broker.History(), func(r sarama.RequestResponse) bool { return !isCreation(r) })) > 1
		}
		if _, err := serveUntil(cancelOnce(t, retried), t).Create(p.CreateRequest{Urn: urn("Topic"), Properties: topicAt(broker)}); err == nil {
			t.Errorf("%v: the topic was made", code)
		}
		if got := retried(); got != again {
			t.Errorf("%v: retried is %t, want %t", code, got, again)
		}
	}
}

func isCreation(r sarama.RequestResponse) bool {
	_, is := r.Request.(*sarama.CreateTopicsRequest)
	return is
}

// cancelOnce returns a context that is canceled once the condition holds, or after a minute.
func cancelOnce(t *testing.T, holds func() bool) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	go func() {
		defer cancel()
		for ctx.Err() == nil && !holds() {
			time.Sleep(time.Millisecond)
		}
	}()
	return ctx
}

// Neither a blanket confirmation of all changes nor a non-interactive run counts as consent to delete data.
func TestTopicDelete_RequiresDeleteDataAndConfirmation(t *testing.T) {
	yes := true
	for _, c := range []struct {
		name                      string
		applied, keep, own, stays bool
	}{
		{name: "not applied", own: true, stays: true},
		{name: "applied but not confirmed", applied: true, keep: true, own: true, stays: true},
		{name: "applied and confirmed", applied: true, own: true},
		{name: "applied, on local containers", applied: true, keep: true},
	} {
		a := TopicArgs{Brokers: []BrokerRef{{}}}
		if c.applied {
			a.DeleteData = &yes
		}
		if !c.own {
			a.Brokers[0].Connection.Container = &yes
		}
		if why := (Topic{&Env{Options: Options{KeepData: c.keep}}}).retentionReason(a.applied()); (why != "") != c.stays {
			t.Errorf("%s: got %q, want that it stays %t", c.name, why, c.stays)
		}
	}
}

func TestTopic_ProtectsInternalTopics(t *testing.T) {
	compact := object{"cleanup.policy": text("compact")}
	for name, c := range map[string]struct {
		policy, refusal string // policy is empty if the topic does not exist
		partitions      float64
		config          object
	}{
		"created":                  {partitions: 1, config: compact},
		"created with expiry":      {partitions: 1, refusal: "needs cleanup.policy: compact"},
		"more partitions":          {policy: "compact", partitions: 2, config: compact, refusal: "cannot add partitions"},
		"policy omitted":           {policy: "compact", partitions: 1, refusal: "cannot apply cleanup.policy=delete"},
		"damaged before, repaired": {policy: "delete", partitions: 1, config: compact},
		"damaged before, kept":     {policy: "delete", partitions: 1, config: object{"cleanup.policy": text("delete")}},
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.StartTopicBroker(t)
			if c.policy != "" {
				b.Put("connect-offsets", kafkatest.Log{Config: map[string]string{"cleanup.policy": c.policy}})
			}
			env := &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}, Options: Options{Consent: consent.Consent{ExpireRecords: expiry.ConsentToAll(true)}}}
			defer env.Close()
			s, inputs := serveEnv(t.Context(), t, env), property.NewMap(object{
				"name": text("connect-offsets"), "partitions": property.New(c.partitions), "replicationFactor": property.New(1.0), "config": property.New(c.config),
				"brokers": list(property.New(object{"machine": text("m1"), "address": text(b.Address), "connection": connectionAt("127.0.0.1")})),
			})
			for _, preview := range []bool{true, false} {
				_, err := s.Create(p.CreateRequest{Urn: urn("Topic"), Properties: inputs, DryRun: preview})
				if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
					t.Errorf("preview %t: got %v, want the refusal %q", preview, err, c.refusal)
				}
			}
		})
	}
	if (Topic{&Env{}}).retentionReason(TopicArgs{Name: "connect-offsets", DeleteData: new(true)}.applied()) == "" {
		t.Error("deleteData deletes an internal topic")
	}
}

// The state is stale, as in an update without a refresh, or after a change that followed the plan.
func TestTopic_ChecksExpiryInTheCluster(t *testing.T) {
	b := kafkatest.StartTopicBroker(t)
	b.Put("t", kafkatest.Log{Config: map[string]string{"retention.ms": "-1"}, Ages: []time.Duration{1000 * time.Hour}})
	bare := property.NewMap(object{
		"name": text("t"), "partitions": property.New(1.0), "replicationFactor": property.New(1.0),
		"brokers": list(property.New(object{"machine": text("m1"), "address": text(b.Address), "connection": connectionAt("127.0.0.1")})),
	})
	edited := bare.Set("config", property.New(object{"retention.ms": text("1000")}))
	unprotected := func(m property.Map) property.Map { return m.Set("requireConfirmation", property.New(false)) }
	for name, c := range map[string]struct {
		state, inputs    property.Map
		consent          expiry.Consent
		preview, refused bool
	}{
		"preview of a first declaration": {inputs: bare, preview: true, refused: true},
		"first declaration":              {inputs: bare, refused: true},
		"consent":                        {inputs: bare, consent: expiry.Consent{"t"}},
		"consent for another topic":      {inputs: bare, consent: expiry.Consent{"u"}, refused: true},
		"drift":                          {state: edited, inputs: edited, refused: true},
		"edit":                           {state: bare, inputs: edited, refused: true},
		"edit with consent":              {state: bare, inputs: edited, consent: expiry.Consent{"t"}},
		"edit without the protection":    {state: unprotected(bare), inputs: unprotected(edited)},
		"edit that lifts the protection": {state: bare, inputs: unprotected(edited), refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			env := &Env{Fleet: &fleet.Fleet{Pool: remote.NewPool()}, Options: Options{Consent: consent.Consent{ExpireRecords: c.consent}}}
			defer env.Close()
			var err error
			if s := serveEnv(t.Context(), t, env); c.state.Len() == 0 {
				_, err = s.Create(p.CreateRequest{Urn: urn("Topic"), Properties: c.inputs, DryRun: c.preview})
			} else {
				_, err = s.Update(p.UpdateRequest{ID: "t", Urn: urn("Topic"), State: c.state, Inputs: c.inputs})
			}
			if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "retention.ms: -1") {
				t.Errorf("got %v, want refused: %t", err, c.refused)
			}
		})
	}
}

func TestTopic_RoundedNumberNeedsQuotes(t *testing.T) {
	failures := checked(t, "Topic", object{
		"name": text("t"), "partitions": property.New(1.0), "replicationFactor": property.New(1.0),
		"config":  property.New(object{"retention.ms": property.New(9223372036854775807.0)}),
		"brokers": list(property.New(object{"machine": text("m1"), "address": text("127.0.0.1:1"), "connection": connectionAt("127.0.0.1")})),
	}, property.Map{}).Failures
	if want := `quote it: "9223372036854775807"`; len(failures) != 1 || !strings.Contains(failures[0].Reason, want) {
		t.Errorf("got %v, want %s", failures, want)
	}
}
