package console

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
)

// halfDead simulates a producer for two partitions, only one of which has a leader. It acknowledges every other
// record.
type halfDead struct {
	sarama.AsyncProducer
	input  chan *sarama.ProducerMessage
	acks   chan *sarama.ProducerMessage
	errors chan *sarama.ProducerError
}

func startHalfDead(ctx context.Context) *halfDead {
	p := &halfDead{input: make(chan *sarama.ProducerMessage), acks: make(chan *sarama.ProducerMessage), errors: make(chan *sarama.ProducerError)}
	go func() {
		for n := 0; ; n++ {
			select {
			case m := <-p.input:
				if time.Sleep(100 * time.Millisecond); n%2 == 0 {
					p.acks <- m
				}
			case <-ctx.Done():
				return
			}
		}
	}()
	return p
}

func (p *halfDead) Input() chan<- *sarama.ProducerMessage     { return p.input }
func (p *halfDead) Successes() <-chan *sarama.ProducerMessage { return p.acks }
func (p *halfDead) Errors() <-chan *sarama.ProducerError      { return p.errors }

func TestWriter_TimesOutOnDeadLeader(t *testing.T) {
	for _, c := range []struct {
		name        string
		interrupted time.Duration
		within      time.Duration
		want        string
	}{
		{"interrupted", 15 * time.Second, 18 * time.Second, "interrupted; " + unknownOutcome},
		{"not interrupted", time.Hour, 32 * time.Second, "line 2 was not acknowledged within 30s; " + unknownOutcome},
	} {
		synctest.Test(t, func(t *testing.T) {
			over, end := context.WithCancel(t.Context())
			defer end()
			ctx, cancel := context.WithTimeout(t.Context(), c.interrupted)
			defer cancel()
			in := make(chan input)
			go func() {
				for {
					select {
					case in <- input{text: []byte("x")}:
					case <-over.Done():
						return
					}
				}
			}()
			began := time.Now()
			w := writer{ProduceOptions: ProduceOptions{Topic: "t"}, producer: startHalfDead(over), limit: 1000}
			w.loop(ctx, in)
			if took := time.Since(began); took > c.within || w.err == nil || w.err.Error() != c.want {
				t.Errorf("%s: it took %s and ended with %v; want %s at most, and %q", c.name, took, w.err, c.within, c.want)
			}
			if w.Acknowledged < 70 || w.Failed < 70 {
				t.Errorf("%s: %d acknowledged, %d not; want half of all", c.name, w.Acknowledged, w.Failed)
			}
		})
	}
}

func TestWriter_LimitsBytesInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		defer end()
		p := &halfDead{input: make(chan *sarama.ProducerMessage, 1000)} // accepts every record and acknowledges none
		w := writer{ProduceOptions: ProduceOptions{Topic: "t"}, producer: p, limit: lineLimit}
		w.loop(ctx, (Format{}).lines(ctx, strings.NewReader(strings.Repeat(strings.Repeat("x", 1<<20)+"\n", 100))))
		if got := len(p.input); got != window>>20 {
			t.Errorf("%d records of 1 MiB are under way; want %d", got, window>>20)
		}
	})
}
