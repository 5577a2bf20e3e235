package main

import (
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
)

// The load during a rolling restart. It is light, because the brokers and the tools share the host's cores.
const (
	clientPartitions = 30
	clientRate       = 300
)

var clientTopic = kafka.Topic{Name: "bench-clients", Partitions: clientPartitions, ReplicationFactor: 3}

//go:embed Clients.java
var clientsSource []byte

// delivery holds the timing of one record.
type delivery struct {
	Partition int
	// Due is when the producer was to send the record.
	Due time.Time
	// Acked and Read are the delays until the acknowledgement and until the consumer first received the record.
	Acked, Read time.Duration
}

// clients is a running Clients.java.
type clients struct {
	stop func()

	mu sync.Mutex
	// all is indexed by the record's number. Its first complete entries have been both acknowledged and read.
	all      []delivery
	complete int
	err      error
}

// startClients starts the producer and the consumer on this host. software is the directory of a Kafka release.
func startClients(ctx context.Context, dir, software string, bootstrap []string, topic string) (*clients, error) {
	source := filepath.Join(dir, "Clients.java")
	if err := os.WriteFile(source, clientsSource, 0o644); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", software+"/libs/*",
		source, strings.Join(bootstrap, ","), topic, strconv.Itoa(clientRate))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, err
	}
	var running sync.WaitGroup
	c := &clients{stop: func() { cancel(); running.Wait() }}
	running.Go(func() {
		cause := c.collect(stdout)
		cancel()
		_ = cmd.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.err = fmt.Errorf("the Java clients stopped: %w\n%s", cause, &stderr)
	})
	return c, nil
}

// collect records the clients' output. It returns io.EOF at its end.
func (c *clients) collect(output io.Reader) error {
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			return err
		}
		var what string
		var number, partition int
		var due, delay int64
		if _, err := fmt.Sscan(line, &what, &number, &partition, &due, &delay); err != nil {
			return fmt.Errorf("unexpected output %q: %w", line, err)
		}
		c.add(what, number, partition, time.UnixMicro(due), time.Duration(max(delay, 1))*time.Microsecond)
	}
}

func (c *clients) add(what string, number, partition int, due time.Time, delay time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.all) <= number {
		c.all = append(c.all, delivery{})
	}
	d := &c.all[number]
	d.Partition, d.Due = partition, due
	if what == "acked" {
		d.Acked = delay
	} else if d.Read == 0 { // the consumer may read a record again after a rebalance
		d.Read = delay
	}
	for c.complete < len(c.all) && c.all[c.complete].Acked > 0 && c.all[c.complete].Read > 0 {
		c.complete++
	}
}

// between waits until every record that was due before to has been acknowledged and read, and returns those from from on.
func (c *clients) between(ctx context.Context, from, to time.Time) (found []delivery, _ error) {
	err := await(ctx, func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.complete > 0 && !c.all[c.complete-1].Due.Before(to) {
			found = slices.Clone(c.all[:c.complete])
			return nil
		}
		if c.err != nil {
			return backoff.Permanent(c.err)
		}
		return fmt.Errorf("record %d was not both acknowledged and read", c.complete)
	})
	return slices.DeleteFunc(found, func(d delivery) bool { return d.Due.Before(from) || !d.Due.Before(to) }), err
}
