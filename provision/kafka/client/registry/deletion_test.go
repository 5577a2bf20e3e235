package registry

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry/registrytest"
)

const (
	topicNode = "/brokers/topics/clicks"
	stateNode = topicNode + "/partitions/0/state"
	markNode  = "/admin/delete_topics/clicks"
)

// withClicks returns an ensemble for a single-broker cluster with the topic clicks.
func withClicks() *registrytest.Ensemble {
	e := &registrytest.Ensemble{}
	e.Put("/controller", `{"brokerid":0}`)
	e.Put(topicNode, `{"partitions":{"0":[0]}}`)
	e.Put(stateNode, `{"leader":0,"isr":[0]}`)
	return e
}

// simulateDeletion simulates a controller with delete.topic.enable=true. It removes the leader, the partition
// state, the topic and finally the marker.
func simulateDeletion(e *registrytest.Ensemble) {
	e.Created = func(path string) {
		if path != markNode {
			return
		}
		e.Put(stateNode, `{"leader":-1,"isr":[0]}`)
		go func() {
			time.Sleep(30 * time.Second)
			e.Remove(stateNode)
			e.Remove(topicNode)
			time.Sleep(time.Second)
			e.Remove(markNode)
		}()
	}
}

func TestDelete_WaitsUntilTopicIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withClicks()
		simulateDeletion(e)
		began := time.Now()
		if err := registryOf(t, e, nil).Delete(t.Context(), "clicks"); err != nil {
			t.Fatal(err)
		}
		if e.Has(topicNode) || e.Has(markNode) {
			t.Errorf("after %s there is still the topic, or its mark", time.Since(began))
		}
	})
}

func TestDelete_FailsWhenDeletionIsDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withClicks()
		err := registryOf(t, e, nil).Delete(t.Context(), "clicks")
		var kept *KeptError
		if !errors.As(err, &kept) || !strings.Contains(err.Error(), "delete.topic.enable") {
			t.Errorf("got %v, want that the topic is kept, and the setting", err)
		}
		if e.Has(markNode) {
			t.Error("the mark stayed: the topic goes with what is written to it from now on, once the setting is made")
		}
	})
}

func TestCreate_ClearsStaleDeletionMarker(t *testing.T) {
	for name, c := range map[string]struct {
		exists           bool // whether the topic exists
		simulateDeletion bool
	}{
		"topic deletion disabled": {exists: true},
		"marker without a topic":  {},
		"deletion in progress":    {exists: true, simulateDeletion: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := withClicks()
			if !c.exists {
				e.Remove(topicNode)
			}
			e.Put(markNode, "")
			if c.simulateDeletion {
				simulateDeletion(e)
				e.Created(markNode)
			}
			var marked, exists bool
			r := registryOf(t, e, func([]string) string {
				marked, exists = e.Has(markNode), e.Has(topicNode)
				return "Created topic"
			})
			if err := r.Create(t.Context(), kafka.Topic{Name: "clicks", Partitions: 1, ReplicationFactor: 1}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if want := c.exists && !c.simulateDeletion; marked || exists != want {
				t.Errorf("%s: when it was made, there was a mark: %t, a topic: %t; want none, and %t", name, marked, exists, want)
			}
		})
	}
}

func TestDeletionMark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withClicks()
		r := registryOf(t, e, nil)
		if mark, err := r.DeletionMark(t.Context(), "clicks"); err != nil || mark != "" {
			t.Errorf("without a mark: got %q, %v", mark, err)
		}
		e.Put(markNode, "")
		if mark, err := r.DeletionMark(t.Context(), "clicks"); err != nil || mark != markNode {
			t.Errorf("got %q, %v; want %s", mark, err, markNode)
		}
	})
}

// Once the controller has started a deletion, the marker must stay. Without it, the next controller would keep
// a half-deleted topic.
func TestDelete_KeepsMarkerWhileBrokerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withClicks()
		e.Put(stateNode, `{"leader":-1,"isr":[0]}`)
		err := registryOf(t, e, nil).Delete(t.Context(), "clicks")
		if err == nil || !strings.Contains(err.Error(), "deletion of topic clicks has not finished") || !e.Has(markNode) {
			t.Errorf("got %v, marked: %t; want that it is still there, and its mark", err, e.Has(markNode))
		}
	})
}

// kafka-topics.sh treats the name of an existing topic as a regular expression, so altering a.b would also
// alter a-b.
func TestChange_EscapesTopicName(t *testing.T) {
	var ran []string
	r := registryOf(t, &registrytest.Ensemble{}, func(args []string) string { ran = args; return "" })
	if err := r.Change(t.Context(), "a.b", kafka.TopicChange{Unset: []string{"retention.ms"}, Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	want := []string{"--zookeeper", "192.0.2.1:2181", "--alter", "--topic", `a\.b`, "--delete-config", "retention.ms", "--partitions", "2"}
	if !slices.Equal(ran, want) {
		t.Errorf("ran %q, want %q", ran, want)
	}
}

// registryOf returns a Registry for the ensemble. If tool is nil, running a tool fails the test.
func registryOf(t *testing.T, e *registrytest.Ensemble, tool func(args []string) string) Registry {
	return Registry{ZooKeeper: []string{"192.0.2.1:2181"}, Dialer: e, Tool: func(_ context.Context, program string, args ...string) (string, error) {
		if tool == nil {
			t.Errorf("%s %q was run", program, args)
			return "", errors.New("not expected")
		}
		return tool(args), nil
	}}
}
