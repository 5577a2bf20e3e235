package restartgate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/kafka/cluster"
)

func TestDisplaced_SelectsBrokersThatAreReady(t *testing.T) {
	led := func(id int32, replicas []int32, isr ...int32) cluster.Partition {
		return cluster.Partition{Topic: "t", ID: id, Leader: 4, Replicas: replicas, ISR: isr}
	}
	v := cluster.View{Brokers: map[int32]string{1: "a:1", 2: "b:1", 3: "c:1", 4: "d:1", 5: "e:1"}, Partitions: []cluster.Partition{
		led(0, []int32{1, 4}, 1, 4),
		led(1, []int32{4, 1}, 1, 4), // its preferred leader leads
		led(2, []int32{2, 4}, 2, 4), // broker 2 stops next
		led(3, []int32{3, 4}, 3, 4), // broker 3 lags on the next partition
		led(4, []int32{4, 3}, 4),
		led(5, []int32{5, 4}, 5, 4), // broker 5 is being removed
	}}
	r := Roll{Brokers: map[string]int32{"a": 1, "b": 2, "c": 3, "d": 4}}
	if got := listPartitions(r.displaced(v, []string{"b"})); got != "t-0" {
		t.Errorf("elects %s, want t-0", got)
	}
}

func TestCanariesFirst(t *testing.T) {
	canary := cluster.ReceiptPrefix + "x"
	all := []cluster.Partition{{Topic: "Orders"}, {Topic: offsetsTopic}, {Topic: canary, ID: 1}, {Topic: "payments"}}
	if got, want := listPartitions(canariesFirst(all)), listPartitions([]cluster.Partition{all[2], all[0], all[1], all[3]}); got != want {
		t.Errorf("got the order %s, want %s", got, want)
	}
}

func TestElectInBatches(t *testing.T) {
	var all []cluster.Partition
	for id := range int32(600) {
		all = append(all, cluster.Partition{Topic: "t", ID: id})
	}
	t.Run("limits the size and the rate", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			began := time.Now()
			err := electInBatches(t.Context(), all, func(_ context.Context, batch map[string][]int32) error {
				got = append(got, fmt.Sprintf("%d from %d at %s", len(batch["t"]), batch["t"][0], time.Since(began)))
				return nil
			})
			want := []string{
				"8 from 0 at 0s", "16 from 8 at 500ms", "32 from 24 at 1s", "64 from 56 at 1.5s", "128 from 120 at 2s",
				"250 from 248 at 2.5s", "102 from 498 at 3s",
			}
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		})
	})
	t.Run("gives up on a failing election", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := electInBatches(t.Context(), all, func(context.Context, map[string][]int32) error { return sarama.ErrNotController })
			if !errors.As(err, new(*backoff.PermanentError)) || !errors.Is(err, sarama.ErrNotController) || time.Since(began) != electionTimeout {
				t.Errorf("got %v after %s, want a permanent error after %s", err, time.Since(began), electionTimeout)
			}
		})
	})
}

// coordinator returns a view of one broker that leads the offsets topic, and responds with code for the group of partition 1.
func coordinator(t *testing.T, code sarama.KError) cluster.View {
	address := brokertest.Listen(t, func(frame []byte) []byte {
		response := kmsg.DescribeGroupsResponse{Version: 3}
		for i, group := range groupPerPartition(3) {
			response.Groups = append(response.Groups, kmsg.DescribeGroupsResponseGroup{Group: group})
			if i == 1 {
				response.Groups[i].ErrorCode = int16(code)
			}
		}
		return response.AppendTo(slices.Clone(frame[4:8]))
	})
	v := cluster.View{Brokers: map[int32]string{1: address}}
	for id := range int32(3) {
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: offsetsTopic, ID: id, Leader: 1})
	}
	return v
}

func TestCheckCoordinators(t *testing.T) {
	version, _ := kafka.LookUp(kafka.DefaultVersion)
	admin, err := cluster.NewAdmin(nil, version, &net.Dialer{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := Roll{Admin: admin}
	for code, waits := range map[sarama.KError]bool{
		sarama.ErrNoError: false, sarama.ErrGroupAuthorizationFailed: false, sarama.ErrGroupIDNotFound: false,
		sarama.ErrOffsetsLoadInProgress: true, sarama.ErrConsumerCoordinatorNotAvailable: true, sarama.ErrNotCoordinatorForConsumer: true,
	} {
		err := r.checkCoordinators(t.Context(), coordinator(t, code))
		if waits != (err != nil) || waits && !strings.HasSuffix(err.Error(), "broker 1 has not loaded __consumer_offsets-1") {
			t.Errorf("error code %d: got %v, want waiting: %t", code, err, waits)
		}
	}
	silent := brokertest.Listen(t, func([]byte) []byte { t.Error("a cluster without the offsets topic got a request"); return nil })
	if err := r.checkCoordinators(t.Context(), cluster.View{Brokers: map[int32]string{1: silent}}); err != nil {
		t.Error(err)
	}
}
