package exporter

import (
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/groups"
	"weir/jobs/kafkaclient"
	"weir/jobs/throughput"
	"weir/provision/kafka/security/clientcert"
)

const (
	// requestTimeout limits each request to a broker. A broker that is slower than this is not serving its
	// clients either.
	requestTimeout = 5 * time.Second
	// maxPollTime is longer than a poll takes when a broker is unresponsive.
	maxPollTime = 30 * time.Second
)

// watcher polls a cluster, reusing its connections between polls.
type watcher struct {
	settings Settings
	config   *sarama.Config
	brokers  []*broker
	ends     map[partition]*offsetHistory
	next     map[offsetRange]int64 // cached results of nextRecord
	stalls   map[partition]stall
	meter    trafficMeter
	// assignedAt has the end offset at which an assigned partition was first seen without a committed offset.
	assignedAt map[groupPartition]int64
	// clientCertificates is the latest result of pollClientCertificates.
	clientCertificates []clientcert.Record
}

// broker is a declared broker and its connection, which is nil while the broker is unreachable.
type broker struct {
	Server
	id   int32 // -1 until the broker has appeared in the metadata
	conn *sarama.Broker
}

func newWatcher(s Settings) (*watcher, error) {
	config := kafkaclient.Config("weir-exporter", s.Version)
	if err := kafkaclient.ConfigureAuth(config); err != nil {
		return nil, err
	}
	config.Net.DialTimeout, config.Net.ReadTimeout, config.Net.WriteTimeout = requestTimeout, requestTimeout, requestTimeout
	w := &watcher{settings: s, config: config, ends: map[partition]*offsetHistory{}, next: map[offsetRange]int64{}}
	for _, one := range s.Brokers {
		w.brokers = append(w.brokers, &broker{Server: one, id: -1})
	}
	return w, nil
}

func (w *watcher) close() {
	for _, b := range w.brokers {
		b.drop()
	}
}

func (b *broker) drop() {
	if b.conn != nil {
		_ = b.conn.Close() // read-only; a close error is harmless
		b.conn = nil
	}
}

// withConn calls f with the broker's connection, connecting first if necessary. If an existing connection is
// broken, for example after a broker restart, it reconnects and retries once.
func withConn[T any](w *watcher, b *broker, f func(*sarama.Broker) (T, error)) (resp T, err error) {
	for retry := b.conn != nil; ; retry = false {
		if b.conn == nil {
			if b.conn, err = kafkaclient.Connect(b.Is, w.config); err != nil {
				b.conn = nil
				return resp, err
			}
		}
		resp, err = f(b.conn)
		var kafkaErr sarama.KError
		if err == nil || errors.As(err, &kafkaErr) {
			return resp, err
		}
		b.drop()
		if !retry {
			return resp, err
		}
	}
}

// queryAll calls f for the brokers concurrently. Brokers that fail are omitted from the result.
func queryAll[T any](w *watcher, brokers []*broker, f func(*broker, *sarama.Broker) (T, error)) map[*broker]T {
	responses := map[*broker]T{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, b := range brokers {
		wg.Go(func() {
			resp, err := withConn(w, b, func(conn *sarama.Broker) (T, error) { return f(b, conn) })
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				responses[b] = resp
			}
		})
	}
	wg.Wait()
	return responses
}

// metadata returns a broker's metadata for all topics.
func (w *watcher) metadata(conn *sarama.Broker) (*sarama.MetadataResponse, error) {
	return conn.GetMetadata(sarama.NewMetadataRequest(w.config.Version, nil))
}

// poll collects a View of the whole cluster.
func (w *watcher) poll(now time.Time) *View {
	v := &View{CollectedAt: now, Brokers: map[string]bool{}}
	responses := queryAll(w, w.brokers, func(_ *broker, conn *sarama.Broker) (*sarama.MetadataResponse, error) {
		return w.metadata(conn)
	})
	var alive []*broker
	var metadata *sarama.MetadataResponse
	for _, b := range w.brokers {
		resp, up := responses[b]
		v.Brokers[b.Machine] = up
		if !up {
			continue
		}
		alive = append(alive, b)
		if metadata == nil || len(resp.Brokers) > len(metadata.Brokers) { // a starting broker has incomplete metadata
			metadata = resp
		}
	}
	if metadata != nil {
		w.identify(metadata)
		v.Cluster, v.OutOfSync = clusterOf(metadata), w.outOfSync(metadata)
		found, led := w.groups(alive, metadata), byLeader(metadata)
		logs := w.logs(alive, led)
		groups.AddLag(found, logs, nil) // no metric has the cause of an unknown lag
		v.Lags = w.lags(now, found)
		v.Breaks = breakAges(now, found)
		v.Traffic = w.traffic(alive, led, throughput.CommitsOf(found))
		v.Disks = w.disks(alive)
		v.Overdue = w.overdue(now, alive, logs)
		w.pollClientCertificates(alive, metadata)
	}
	w.checkMembers(v, alive)
	v.Certificates, v.ClientCertificates, v.Login = w.certificates(), w.clientCertificates, loginCertificate(w.config.Net.TLS.Config)
	v.Gauges = querySources(w.settings.Sources)
	return v
}

// identify resolves the node IDs of the declared brokers. Each broker advertises either its declared address or
// another port on the same host.
func (w *watcher) identify(metadata *sarama.MetadataResponse) {
	host := func(address string) string {
		name, _, _ := net.SplitHostPort(address)
		return name
	}
	for _, b := range w.brokers {
		for _, same := range []func(address string) bool{
			func(address string) bool { return host(address) == host(b.Is) }, func(address string) bool { return address == b.Is },
		} {
			for _, known := range metadata.Brokers {
				if same(known.Addr()) {
					b.id = known.ID()
				}
			}
		}
	}
}

// outOfSync returns the number of out-of-sync replicas on each declared broker.
func (w *watcher) outOfSync(metadata *sarama.MetadataResponse) map[string]int {
	counts := map[string]int{}
	for _, b := range w.brokers {
		if b.id < 0 {
			continue // the broker has not appeared in the metadata yet
		}
		counts[b.Machine] = 0
		for _, t := range metadata.Topics {
			for _, p := range t.Partitions {
				if slices.Contains(p.Replicas, b.id) && !slices.Contains(p.Isr, b.id) {
					counts[b.Machine]++
				}
			}
		}
	}
	return counts
}

// byLeader returns the online partitions by leader, grouped by topic.
func byLeader(metadata *sarama.MetadataResponse) map[int32][]partition {
	led := map[int32][]partition{}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			if p.Leader >= 0 {
				led[p.Leader] = append(led[p.Leader], partition{Topic: t.Name, ID: p.ID})
			}
		}
	}
	return led
}

func clusterOf(metadata *sarama.MetadataResponse) *Cluster {
	c := &Cluster{}
	for _, b := range metadata.Brokers {
		c.Controller = c.Controller || b.ID() == metadata.ControllerID
	}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			c.Partitions++
			if p.Leader < 0 {
				c.Offline++
			}
			if len(p.Isr) < len(p.Replicas) {
				c.UnderReplicated++
			}
		}
	}
	return c
}
