package kafkaclient

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestDial_TLSHandshakeTimesOut(t *testing.T) {
	unresponsive, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, but nothing reads them
	if err != nil {
		t.Fatal(err)
	}
	defer unresponsive.Close()
	config := sarama.NewConfig()
	config.Net.TLS.Enable, config.Net.ReadTimeout = true, 50*time.Millisecond
	if _, err := Dial(unresponsive.Addr().String(), config); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
}
