package adminapi

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote/timeout"
)

// getMetadata sends a metadata request on a new connection.
func getMetadata(c *sarama.Config, address string) error {
	b := sarama.NewBroker(address)
	defer b.Close()
	if err := b.Open(c); err != nil {
		return err
	}
	_, err := b.GetMetadata(sarama.NewMetadataRequest(c.Version, nil))
	return err
}

func TestAccess_TimeoutErrorNamesBrokerAndHint(t *testing.T) {
	mute := brokertest.InMemory()
	broker := sarama.NewMockBrokerListener(t, 1, mute)
	defer broker.Close()
	broker.SetHandlerByMap(nil)
	access := Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: mute, Answer: 10 * time.Millisecond}
	err := getMetadata(access.Config(t.Context()), broker.Addr())
	if late, ok := errors.AsType[*TimeoutError](err); !ok || late.Address != broker.Addr() {
		t.Errorf("got %#v, want that %s is late", err, broker.Addr())
	}
	if want := "broker at " + broker.Addr() + ": no response within 10ms; to wait longer, pass --slow 3 or set WEIR_SLOW=3"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestAccess_ScalesResponseTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := brokertest.InMemory()
		slow := sarama.NewMockBrokerListener(t, 1, listener)
		defer slow.Close()
		slow.SetLatency(3 * time.Second)
		slow.SetHandlerByMap(map[string]sarama.MockResponse{"MetadataRequest": sarama.NewMockMetadataResponse(t)})
		access := Access{Client: "test", Version: sarama.V3_9_2_0, Dialer: listener, Answer: time.Second}
		for factor, late := range map[float64]bool{1: true, 2: true, 4: false} {
			err := getMetadata(access.Config(timeout.With(t.Context(), factor)), slow.Addr())
			if _, timedOut := errors.AsType[*TimeoutError](err); timedOut != late || !late && err != nil {
				t.Errorf("factor %g: got %v, want a timeout: %t", factor, err, late)
			}
		}
	})
}
