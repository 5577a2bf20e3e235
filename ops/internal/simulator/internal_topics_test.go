package simulator

import (
	"context"
	"maps"
	"testing"

	"weir/jobs/clientcert"
	"weir/ops/internal/topics"
)

func TestReplicateInternal_AddsReplicasAndResumes(t *testing.T) {
	replicas := map[string]int{}
	replicate := func(ctx context.Context, r *run) error {
		if err := topics.ReplicateInternal(ctx, r.app()); err != nil {
			return err
		}
		s, err := r.app().UnverifiedSession(ctx)
		if err != nil {
			return err
		}
		defer s.Close()
		metadata, err := s.AnyMetadata(ctx)
		if err != nil {
			return err
		}
		for topic, partitions := range metadata.ByTopic() {
			replicas[topic] = len(partitions[0].Replicas)
		}
		return nil
	}
	for killedAfter := range 4 {
		s, err := create(t, "secured:1")
		if err != nil {
			t.Fatal(err)
		}
		s.world.CreateAssigned(clientcert.Topic, []int32{1})
		s.world.CreateAssigned("scratch", []int32{1})
		err = s.do(t, "wait")
		if err == nil && killedAfter > 0 {
			err = s.execute(t, replicate, interruption{after: killedAfter}, nil).check()
		}
		if clear(replicas); err == nil {
			err = s.execute(t, replicate, interruption{}, nil).check()
		}
		if err == nil {
			err = s.checkRepaired()
		}
		if want := map[string]int{clientcert.Topic: 3, "scratch": 1, "orders": 3}; err != nil || !maps.Equal(replicas, want) {
			t.Errorf("killed after %d changes: got %v, want %v: %v", killedAfter, replicas, want, failureOf(s, err))
		}
	}
}
