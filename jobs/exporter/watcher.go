package exporter

import (
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/cluster"
)

const (
	// answerLimit bounds each answer of a broker. One that needs longer does not serve its clients either.
	requestTimeout = 5 * time.Second
	// lookLimit is above the time that a look takes where a broker answers nothing.
	maxPollTime = 30 * time.Second
)

// watcher looks at a cluster again and again, with the same connections.
type watcher struct {
	settings Settings
	config   *sarama.Config
	brokers  []*broker
	ends     map[partition]*offsetHistory
	next     map[offsetRange]int64 // the offsets of the first records
}

// broker is a declared broker, and the connection to it while it answers.
type broker struct {
	Server
	id   int32 // -1 where no broker has told it
	conn *sarama.Broker
}

func newWatcher(s Settings) (*watcher, error) {
	config := cluster.Config("weir-exporter", s.Version)
	if err := cluster.ConfigureAuth(config); err != nil {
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
		_ = b.conn.Close() // it was only asked
		b.conn = nil
	}
}

// ask sends a broker requests, and connects first where that is needed. A connection that broke, as
// each restart breaks one, is made anew at once.
func withConn[T any](w *watcher, b *broker, f func(*sarama.Broker) (T, error)) (resp T, err error) {
	for retry := b.conn != nil; ; retry = false {
		if b.conn == nil {
			if b.conn, err = cluster.Connect(b.Is, w.config); err != nil {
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

// each asks several brokers at once. Those that do not answer are missing.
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

// look asks the whole cluster.
func (w *watcher) poll(now time.Time) *View {
	v := &View{Taken: now, Brokers: map[string]bool{}}
	responses := queryAll(w, w.brokers, func(_ *broker, conn *sarama.Broker) (*sarama.MetadataResponse, error) {
		return conn.GetMetadata(sarama.NewMetadataRequest(w.config.Version, nil))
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
		if metadata == nil || len(resp.Brokers) > len(metadata.Brokers) { // one that is starting knows few
			metadata = resp
		}
	}
	if metadata != nil {
		w.identify(metadata)
		v.Cluster, v.Behind = clusterOf(metadata), w.outOfSync(metadata)
		v.Lags = w.lags(now, alive, metadata)
		v.Disks = w.disks(alive)
	}
	w.checkMembers(v, alive)
	v.Certificates = w.certificates()
	v.HDFS, v.Spark = queryNameNode(w.settings.NameNode), querySparkMaster(w.settings.Master)
	return v
}

// identify finds out the brokers' ids: each advertises the address that it was declared with, or another port of
// the same machine.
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

// behind counts the replicas of each declared broker that are not in sync.
func (w *watcher) outOfSync(metadata *sarama.MetadataResponse) map[string]int {
	counts := map[string]int{}
	for _, b := range w.brokers {
		if b.id < 0 {
			continue // nobody has told of it yet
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
