package reassign

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/hint"
)

func TestAwait_LastsWhileCopying(t *testing.T) {
	for _, c := range []struct {
		name string
		// copied is the number of MiB, of 900, after which the copy stops.
		copied   int64
		from, to time.Duration
	}{
		{"a move of 15 minutes succeeds", 900, 15 * time.Minute, 15 * time.Minute},
		{"one that stops fails within 5 minutes", 600, 14 * time.Minute, 15 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, out := newRun(t, &Session{Conn: new(recordHosts)})
				p, began := rawrequest.Partition{Topic: "t"}, time.Now()
				disk := func(mib int64) adminapi.Disk {
					return adminapi.Disk{Partitions: map[rawrequest.Partition]adminapi.Replica{p: {Bytes: mib * mebibyte}}}
				}
				err := r.await(t.Context(), "batch", 0, func(context.Context) (batchStatus, error) {
					copied := min(c.copied, int64(time.Since(began).Seconds()))
					return batchStatus{
						pending: int(min(1, 900-copied)), total: 1, disks: map[int32]adminapi.Disk{1: disk(900), 2: disk(copied)},
						copies: []replicaCopy{{logKey{p, 1, false}, logKey{p, 2, false}}},
					}, nil
				})
				stalls := c.copied < 900
				if took := time.Since(began); errors.Is(err, errStalled) != stalls || len(hint.All(err)) > 0 != stalls || took < c.from || took > c.to {
					t.Errorf("got %v after %s", err, took)
				}
				if want := "batch: 0 of 1 partition done, 600 MiB left, 1 MiB/s, about 10 min\n"; !strings.Contains(out.String(), want) {
					t.Errorf("the output lacks %q", want)
				}
			})
		})
	}
}

func TestStall_KeepsThrottleUntilNextRunChangesIt(t *testing.T) {
	slow, fast := Throttle{Broker: 1, Name: adminapi.LeaderRate, Value: "1000"}, Throttle{Broker: 1, Name: adminapi.LeaderRate, Value: "9000"}
	active := &sarama.ListPartitionReassignmentsResponse{}
	active.AddBlock("t", 0, []int32{1, 2}, []int32{1}, []int32{2})
	s, server := oneBroker(t, map[string]sarama.MockResponse{
		"ListPartitionReassignmentsRequest": sarama.NewMockWrapper(active),
		"IncrementalAlterConfigsRequest":    sarama.NewMockIncrementalAlterConfigsResponse(t),
		"DescribeLogDirsRequest":            sarama.NewMockDescribeLogDirsResponse(t),
		"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
			Type: sarama.BrokerResource, Name: "1", Configs: []*sarama.ConfigEntry{{Name: fast.Name, Value: fast.Value, Source: sarama.SourceDynamicBroker}},
		}}}),
	})
	changes := countRequests[*sarama.IncrementalAlterConfigsRequest]
	r, _ := newRun(t, s)
	record := Record{Moves: []Move{{Topic: "t", From: []int32{2}, To: []int32{1}}}, Throttles: []Throttle{slow}}
	err := r.settle(t.Context(), record, func() error { return errStalled }, nil)
	left := r.Log.batch
	if err == nil || !strings.Contains(err.Error(), "keep their throttle") || changes(server) > 0 || !left.Stalled || !slices.Equal(left.Throttles, record.Throttles) {
		t.Fatalf("got %v after %d config changes, leaving %+v; want the throttle in place and on record", err, changes(server), left)
	}

	r.Rate = 9000
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var resumed Record
	var changed int
	r.OnProgress = func(string) { resumed, changed = r.Log.batch, changes(server); cancel() }
	_ = r.Resume(ctx, left, nil)
	if changed != 1 || !slices.Equal(resumed.Throttles, []Throttle{fast}) {
		t.Errorf("resumed with %+v after %d config changes, want %v", resumed, changed, fast)
	}
}
