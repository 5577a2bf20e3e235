package connection

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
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
		s := open(t, c, Options{})
		client, err := s.Client(t.Context())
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
