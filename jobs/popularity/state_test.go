package popularity

import (
	"errors"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

// mockGroup returns a group backed by a mock broker that reports the given committed offset for partition 0 of
// topic t.
func mockGroup(t *testing.T, offset int64) (group, *sarama.MockBroker) {
	t.Helper()
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 8, MaxVersion: 2}, {ApiKey: 9, MaxVersion: 5}, {ApiKey: 10, MaxVersion: 1}, {ApiKey: 18},
		}),
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetLeader("t", 0, 1),
		"FindCoordinatorRequest": sarama.NewMockFindCoordinatorResponse(t).SetCoordinator(sarama.CoordinatorGroup, "g", b),
		"OffsetFetchRequest":     sarama.NewMockOffsetFetchResponse(t).SetOffset("g", "t", 0, offset, "", sarama.ErrNoError).SetError(sarama.ErrNoError),
		"OffsetCommitRequest":    sarama.NewMockOffsetCommitResponse(t),
	})
	client, err := sarama.NewClient([]string{b.Addr()}, kafkaclient.Config("test", kafkaclient.Version{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return group{client, "g", "t"}, b
}

func TestStartup_RestoredStateIsPublishedUnderNewID(t *testing.T) {
	topic, snapshots := kafkaclient.Topic{Name: "t", Partitions: []int32{0}}, kafkaclient.Topic{Name: "s", ID: "s"}
	position := store.Position{Epoch: 4, First: 1, Next: 9, Published: 9, Announced: true}
	for _, c := range []struct {
		name     string
		mirrored int64
		restored bool
	}{{"the group matches the state", 9, false}, {"the group is behind", 7, false}, {"the group is ahead", 12, true}} {
		t.Run(c.name, func(t *testing.T) {
			s, err := disk.Open(t.TempDir(), false, discardLogger())
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close(t.Context())
			was := store.Identity{Format: store.Format, State: store.NewState(time.Unix(0, 0)), Topic: "t", SnapshotTopicID: "s"}
			if err := s.Begin(t.Context(), was, map[int32]store.Position{0: position}); err != nil {
				t.Fatal(err)
			}
			g, b := mockGroup(t, c.mirrored)
			start := &startup{input: topic, snapshots: snapshots, group: g, log: discardLogger(), state: s}
			start.found = true
			start.identity = was
			if err := start.observePositions(t.Context()); (err != nil) != c.restored {
				t.Fatalf("without the snapshot topic, got %v, want an error: %t", err, c.restored)
			}
			start.markers = snapshotlog.Markers{}
			err = start.perform(t.Context(), planStart(start.startFacts))
			id := start.identity
			positions, problem := s.Positions(t.Context())
			if err := errors.Join(err, problem); err != nil {
				t.Fatal(err)
			}
			want := position
			if c.restored {
				want.Published, want.Announced = want.First, false
			}
			if later := id.Published() > was.State; later != c.restored || id.State != was.State || positions[0] != want {
				t.Errorf("published as %s, was %s, at %+v; want a later id: %v, and %+v", id.Published(), was.State, positions[0], c.restored, want)
			}
			offsetsReset := false // resetting the group's offsets keeps the next start from detecting a restore again
			for _, r := range b.History() {
				_, commits := r.Request.(*sarama.OffsetCommitRequest)
				offsetsReset = offsetsReset || commits
			}
			if offsetsReset != c.restored {
				t.Errorf("the group was told where the state is: %v, want %v", offsetsReset, c.restored)
			}
		})
	}
}
