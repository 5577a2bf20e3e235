package opsconn

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"weir/provision/network/networktest"
)

// pausingLog makes Broker.Open pause before it takes its lock, to imitate a busy host. At that point, sarama validates
// the config, and logs if it has an unused SASL user.
type pausingLog struct{ sarama.StdLogger }

func (pausingLog) Println(line ...any) {
	if strings.Contains(fmt.Sprint(line...), "Net.SASL is disabled") {
		time.Sleep(rand.N(100 * time.Microsecond))
	}
}

func init() { sarama.Logger = pausingLog{sarama.Logger} }

func TestClient_GetOffsetWhileAnotherGoroutineConnects(t *testing.T) {
	leader, other := sarama.NewMockBroker(t, 1), sarama.NewMockBroker(t, 2)
	for _, b := range []*sarama.MockBroker{leader, other} {
		t.Cleanup(b.Close)
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
				{ApiKey: 2, MaxVersion: 4}, {ApiKey: 3, MaxVersion: 9}, // ListOffsets and Metadata
			}),
			"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(leader.Addr(), 1).SetBroker(other.Addr(), 2).SetLeader("orders", 0, 1),
			"OffsetRequest":   sarama.NewMockOffsetResponse(t).SetOffset("orders", 0, sarama.OffsetNewest, 40),
		})
	}
	c := twoMachines()
	c.Kafka.Port = int(other.Port())
	c.Machines[0].Address, c.Machines[1].Address = "127.0.0.1", "127.0.0.1"
	for range 20 {
		ctx := withoutTimeouts(t)
		s, err := Open(ctx, c, Options{Network: networktest.New(t)})
		if err != nil {
			t.Fatal(err)
		}
		client, err := s.Client(ctx)
		if err != nil {
			t.Fatal(err)
		}
		client.Config().Net.SASL.User = "unused"
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				time.Sleep(rand.N(200 * time.Microsecond))
				if end, err := client.GetOffset("orders", 0, sarama.OffsetNewest); end != 40 || err != nil {
					t.Errorf("got %d, %v; want 40", end, err)
				}
			})
		}
		wg.Wait()
		_ = s.Close()
	}
}

// forgetfulClient reports a missing leader for the first three requests, as sarama does if it has forgotten a broker.
// Only partition 0 has a leader.
type forgetfulClient struct {
	sarama.Client
	requests int
}

func (c *forgetfulClient) GetOffset(string, int32, int64) (int64, error) {
	if c.requests++; c.requests <= 3 {
		return -1, sarama.ErrLeaderNotAvailable
	}
	return 40, nil
}

func (*forgetfulClient) WritablePartitions(string) ([]int32, error) { return []int32{0}, nil }

func TestClient_GetOffsetRetriesOnlyIfPartitionHasLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for partition, want := range []error{nil, sarama.ErrLeaderNotAvailable} {
			client := sharedClient{&forgetfulClient{}, t.Context()}
			if _, err := client.GetOffset("orders", int32(partition), sarama.OffsetNewest); !errors.Is(err, want) {
				t.Errorf("partition %d: got %v, want %v", partition, err, want)
			}
		}
	})
}

// refusingClient returns an error until a given time.
type refusingClient struct {
	sarama.Client
	err   error
	until time.Time
}

func (c refusingClient) GetOffset(string, int32, int64) (int64, error) {
	if time.Now().Before(c.until) {
		return -1, c.err
	}
	return 40, nil
}

func TestClient_GetOffsetWaitsForNewLeader(t *testing.T) {
	for _, c := range []struct {
		err, want   error
		lasts, wait time.Duration
	}{
		{sarama.ErrOffsetNotAvailable, nil, time.Second, time.Second},
		{sarama.ErrNotLeaderForPartition, nil, time.Second, time.Second},
		{sarama.ErrOffsetNotAvailable, sarama.ErrOffsetNotAvailable, time.Hour, kafkaTimeout},
		{sarama.ErrTopicAuthorizationFailed, sarama.ErrTopicAuthorizationFailed, time.Second, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			client := sharedClient{refusingClient{err: c.err, until: began.Add(c.lasts)}, t.Context()}
			if _, err := client.GetOffset("orders", 0, sarama.OffsetNewest); !errors.Is(err, c.want) || time.Since(began) != c.wait {
				t.Errorf("%v for %s: got %v after %s, want %v after %s", c.err, c.lasts, err, time.Since(began), c.want, c.wait)
			}
		})
	}
}
