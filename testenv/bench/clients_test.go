package main

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestClients_Between(t *testing.T) {
	const output = "acked 0 0 10 1\nread 0 0 10 2\nread 1 1 20 7\nacked 1 1 20 5\nread 1 1 20 99\nacked 2 0 30 1\nread 2 0 30 1\n" +
		"acked 3 1 40 1\nacked 4 0 50 1\nread 4 0 50 1\n"
	synctest.Test(t, func(t *testing.T) {
		var c clients
		if err := c.collect(strings.NewReader(output)); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		got, err := c.between(t.Context(), time.UnixMicro(20), time.UnixMicro(30))
		if want := []delivery{{1, time.UnixMicro(20), 5 * time.Microsecond, 7 * time.Microsecond}}; err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v, error %v, want %v", got, err, want)
		}
		if _, err := c.between(t.Context(), time.UnixMicro(20), time.UnixMicro(50)); err == nil || !strings.Contains(err.Error(), "record 3") {
			t.Errorf("got error %v, want one that names record 3, which was never read", err)
		}
	})
}

func TestClients_WithJVM(t *testing.T) {
	b := kafkatest.StartSecured(t)
	if err := b.Admin.Create(t.Context(), kafka.Topic{Name: clientTopic.Name, Partitions: 2, ReplicationFactor: 1}); err != nil {
		t.Fatal(err)
	}
	c, err := startClients(t.Context(), t.TempDir(), b.Software, []string{b.Open}, clientTopic.Name)
	if err != nil {
		t.Fatal(err)
	}
	defer c.stop()
	if _, err := c.between(t.Context(), time.Now(), time.Now()); err != nil {
		t.Fatal(err)
	}
	now := time.Now().Truncate(time.Microsecond)
	if got, err := c.between(t.Context(), now, now.Add(time.Second)); err != nil || len(got) != clientRate {
		t.Errorf("got %d records in one second, error %v, want %d", len(got), err, clientRate)
	}
	polled := sarama.NewBroker(b.Open)
	defer polled.Close()
	if responds, leads := pollBroker(polled); !responds || !leads {
		t.Errorf("the only broker responds: %t, leads: %t, want both", responds, leads)
	}
}
