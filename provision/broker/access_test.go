package broker

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/timeout"
)

// slowBroker returns a mock broker that delays every response.
func slowBroker(t *testing.T, after time.Duration) *sarama.MockBroker {
	t.Helper()
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	b.SetLatency(after)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MinVersion: 0, MaxVersion: 11}, // Metadata
		}),
		"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1),
	})
	return b
}

func TestAccess_TimeoutErrorNamesBrokerAndHint(t *testing.T) {
	const limit = 100 * time.Millisecond
	slow := slowBroker(t, 3*limit)
	request := func(factor float64) error {
		c := Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: limit}.Config(timeout.With(t.Context(), factor))
		b := sarama.NewBroker(slow.Addr())
		defer b.Close()
		if err := b.Open(c); err != nil {
			return err
		}
		_, err := b.GetMetadata(sarama.NewMetadataRequest(c.Version, nil))
		return err
	}
	err := request(1)
	if late, ok := errors.AsType[*TimeoutError](err); !ok || late.Address != slow.Addr() {
		t.Errorf("got %#v, want that %s is late", err, slow.Addr())
	}
	if want := "broker at " + slow.Addr() + ": no response within 100ms; to wait longer, pass --slow 3 or set WEIR_SLOW=3"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
	if err := request(50); err != nil {
		t.Errorf("with a longer timeout: %v", err)
	}
}
