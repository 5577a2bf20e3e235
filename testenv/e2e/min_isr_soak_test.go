//go:build soak

package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

// strictStack is the stack of a cluster whose min.insync.replicas initially equals the replication factor.
var strictStack = stackName + "-strict"

const strictConfig = `config:
  weir:cluster:
    machines:
      - {name: strict-1, address: 172.30.112.11, container: true}
      - {name: strict-2, address: 172.30.112.12, container: true}
      - {name: strict-3, address: 172.30.112.13, container: true}
    containers: {subnet: 172.30.112.0/24}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    kafka:
      heap: HEAP
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {min.insync.replicas: N}
    topics:
      - {name: default, partitions: 3}
      - {name: own, partitions: 3, config: {min.insync.replicas: N}}
`

// A single run both restarts the brokers and changes min.insync.replicas to or from the replication factor. No
// write may fail with NOT_ENOUGH_REPLICAS.
func TestMinISR_TopicsStayWritableDuringChange_Soak(t *testing.T) {
	p := newTestProject(t)
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), strictStack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	up := func(heap, minISR string) string {
		t.Helper()
		if err := p.write(strictStack, strings.NewReplacer("HEAP", heap, "N}", minISR+"}").Replace(strictConfig)); err != nil {
			t.Fatal(err)
		}
		return p.mustOps(t, 0, "up", "--stack", strictStack, "--no-verify").all()
	}
	wantAll(t, up("384m", "3"), "topic own requires every replica to be in sync for acks=all writes (it has 3 replicas)")
	for _, change := range []struct{ heap, minISR string }{{"385m", "2"}, {"386m", "3"}} {
		refused := startWriting(t, []string{"172.30.112.11:9092", "172.30.112.12:9092", "172.30.112.13:9092"}, "default", "own")
		up(change.heap, change.minISR)
		refusals, accepted := refused()
		if len(refusals) > 0 || accepted < 100 {
			t.Errorf("min.insync.replicas becomes %s: %d writes were taken, and %d refused: %v", change.minISR, accepted, len(refusals), refusals[:min(3, len(refusals))])
		}
		t.Logf("min.insync.replicas becomes %s: %d writes were taken", change.minISR, accepted)
	}
	wantAll(t, up("386m", "3"), ": no changes")
}

// startWriting produces to topics in the background until end is called. end returns the writes rejected for
// too few in-sync replicas, and the number of successful writes.
func startWriting(t *testing.T, brokers []string, topics ...string) (end func() (refusals []string, accepted int)) {
	t.Helper()
	config := loadConfig()
	config.Producer.Idempotent, config.Producer.Retry.Max = false, 0
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	var refusals []string
	var accepted int
	ctx, stop := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() {
		defer producer.Close() // errors are handled per write
		for i := 0; ctx.Err() == nil; i++ {
			topic := topics[i%len(topics)]
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("x")})
			switch {
			case err == nil:
				accepted++
			case errors.Is(err, sarama.ErrNotEnoughReplicas) || errors.Is(err, sarama.ErrNotEnoughReplicasAfterAppend):
				refusals = append(refusals, fmt.Sprintf("%s %s: %v", time.Now().Format(time.TimeOnly), topic, err))
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() ([]string, int) {
		stop()
		done.Wait()
		return refusals, accepted
	}
}
