package popularity

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/store"
)

// fakeOwner is a store.Owner with a configurable result.
type fakeOwner struct {
	lost       error
	requestLog func()
}

func (d *fakeOwner) Owns(context.Context, int32) error {
	if d.requestLog != nil {
		d.requestLog()
	}
	return d.lost
}

// mockFence returns a fence connected to a mock broker that answers InitProducerId requests and Produce
// requests for topic s with the given error codes.
func mockFence(t *testing.T, identify, produce sarama.KError) (*sarama.MockBroker, *fence, *bytes.Buffer) {
	t.Helper()
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	coordinators := sarama.NewMockFindCoordinatorResponse(t)
	for partition := range 3 {
		coordinators.SetCoordinator(sarama.CoordinatorTransaction, fmt.Sprintf("weir-popularity/s/%d", partition), b)
	}
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 0, MaxVersion: 7}, {ApiKey: 3, MaxVersion: 7}, {ApiKey: 10, MaxVersion: 1}, {ApiKey: 18}, {ApiKey: 22, MaxVersion: 1},
		}),
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetLeader("s", 0, 1),
		"FindCoordinatorRequest": coordinators,
		"InitProducerIDRequest":  sarama.NewMockInitProducerIDResponse(t).SetProducerID(7).SetError(identify),
		"ProduceRequest":         sarama.NewMockProduceResponse(t).SetError("s", 0, produce),
	})
	client, err := sarama.NewClient([]string{b.Addr()}, kafkaclient.Config("test", kafkaclient.Version{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	var logs bytes.Buffer
	return b, newFence(client, "s", &fakeOwner{}, slog.New(slog.NewTextHandler(&logs, nil))), &logs
}

// requestLog returns the InitProducerId and Produce requests that the broker received, in order.
func requestLog(b *sarama.MockBroker) (all []string) {
	for _, r := range b.History() {
		switch r.Request.(type) {
		case *sarama.InitProducerIDRequest:
			all = append(all, "identify")
		case *sarama.ProduceRequest:
			all = append(all, "produce")
		}
	}
	return all
}

func batchWithKeys(keys ...string) (all batch) {
	for _, key := range keys {
		all = append(all, &sarama.ProducerMessage{Key: sarama.StringEncoder(key), Metadata: int32(0)})
	}
	return all
}

func wantRequests(t *testing.T, b *sarama.MockBroker, want ...string) {
	t.Helper()
	if got := requestLog(b); !slices.Equal(got, want) {
		t.Errorf("the broker was asked to %v, want %v", got, want)
	}
}

func TestFence_InitsProducerIDBeforeCheckingOwnership(t *testing.T) {
	b, f, _ := mockFence(t, sarama.ErrNoError, sarama.ErrNoError)
	f.owner = &fakeOwner{requestLog: func() { wantRequests(t, b, "identify") }}
	for range 2 { // the second send reuses the identity and skips the ownership check
		if fenced, err := f.send(t.Context(), 0, 0, batchWithKeys("a", "b")); err != nil || !fenced {
			t.Fatalf("fenced: %t, %v", fenced, err)
		}
	}
	wantRequests(t, b, "identify", "produce", "produce")
	if i := f.identities[0]; i.id != 7 || i.sequence != 4 {
		t.Errorf("got %+v, want id 7, and 4 as the next number", i)
	}
	f.forget(0)
	f.owner = &fakeOwner{lost: &store.LostError{Reason: "another has it"}}
	if _, err := f.send(t.Context(), 0, 0, batchWithKeys("a")); !errors.As(err, new(*store.LostError)) {
		t.Errorf("got %v, want that the partition is another's", err)
	}
	wantRequests(t, b, "identify", "produce", "produce", "identify")
}

func TestFence_BumpsEpochAfterProduceError(t *testing.T) {
	b, f, _ := mockFence(t, sarama.ErrNoError, sarama.ErrInvalidProducerEpoch)
	for range 2 {
		if _, err := f.send(t.Context(), 0, 0, batchWithKeys("a")); !errors.Is(err, sarama.ErrInvalidProducerEpoch) {
			t.Fatalf("got %v, want the broker's refusal", err)
		}
	}
	wantRequests(t, b, "identify", "produce", "identify", "produce")
}

func TestFence_RenewsIdentityBeforeItExpires(t *testing.T) {
	b, f, _ := mockFence(t, sarama.ErrNoError, sarama.ErrNoError)
	now := time.Now()
	f.now = func() time.Time { return now }
	for _, later := range []time.Duration{0, identityTTL - time.Second, time.Second} {
		now = now.Add(later)
		if _, err := f.send(t.Context(), 0, 0, batchWithKeys("a")); err != nil {
			t.Fatal(err)
		}
	}
	wantRequests(t, b, "identify", "produce", "produce", "identify", "produce")
}

// Publishing must still work if the cluster does not provide producer IDs.
func TestFence_FallsBackToUnfencedWithoutProducerID(t *testing.T) {
	for _, c := range []struct {
		name string
		why  sarama.KError
		wait time.Duration
	}{
		{"not authorized", sarama.ErrTransactionalIDAuthorizationFailed, 0},
		{"coordinator stays unavailable", sarama.ErrConsumerCoordinatorNotAvailable, fenceTimeout},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, f, logs := mockFence(t, c.why, sarama.ErrNoError)
			now := time.Now()
			f.now = func() time.Time { return now }
			if c.wait > 0 {
				if _, err := f.send(t.Context(), 0, 0, batchWithKeys("a")); !errors.Is(err, c.why) {
					t.Fatalf("got %v, want that it is tried again", err)
				}
				now = now.Add(c.wait)
			}
			if fenced, err := f.send(t.Context(), 0, 0, batchWithKeys("a")); fenced || err != nil {
				t.Errorf("fenced: %t, %v; want neither", fenced, err)
			}
			if slices.Contains(requestLog(b), "produce") || strings.Count(logs.String(), "may leave stale totals") != 1 {
				t.Errorf("asked for %v, said %q", requestLog(b), logs)
			}
		})
	}
}

func TestRecordsOf_RespectsMaxBatchSize(t *testing.T) {
	large := sarama.ByteEncoder(make([]byte, maxFencedBatchBytes/2))
	messages := batchWithKeys("a", "b", "c", "d")
	messages[1].Value, messages[2].Value = large, large
	for _, want := range []int{2, 2} {
		records, err := recordsOf(&messages)
		if err != nil || len(records) != want || records[len(records)-1].OffsetDelta != int64(want-1) {
			t.Errorf("got %d records, %v; want %d", len(records), err, want)
		}
	}
	if len(messages) > 0 {
		t.Errorf("%d messages are left", len(messages))
	}
}
