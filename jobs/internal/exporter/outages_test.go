package exporter

import (
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// switchedNetwork connects to mock brokers, except to the one that is down. It counts the attempts for that one.
type switchedNetwork struct {
	down     string
	err      error
	attempts atomic.Int32
}

func (n *switchedNetwork) Dial(network, address string) (net.Conn, error) {
	if address == n.down {
		n.attempts.Add(1)
		return nil, n.err
	}
	return net.Dial(network, address)
}

var errRefused = &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}

// pingedCluster is three mock brokers and a pinger, with a clock that the test advances.
type pingedCluster struct {
	*pinger
	t       *testing.T
	mocks   []*sarama.MockBroker
	network switchedNetwork
	now     time.Time
}

func newPingedCluster(t *testing.T) *pingedCluster {
	c := &pingedCluster{t: t, now: time.Now()}
	s := Settings{Interval: 30 * time.Second}
	for id := range int32(3) {
		b := sarama.NewMockBroker(t, id)
		t.Cleanup(b.Close)
		c.mocks, s.Brokers = append(c.mocks, b), append(s.Brokers, Server{b.Addr(), b.Addr()})
	}
	w, err := newWatcher(s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.close)
	w.config.Net.Proxy.Enable, w.config.Net.Proxy.Dialer = true, &c.network
	c.pinger = newPinger(w, newRecentHealth(s.Interval))
	c.setLeader(0)
	return c
}

// setLeader sets the leader of the only partition.
func (c *pingedCluster) setLeader(id int32) {
	for _, b := range c.mocks {
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(c.t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}, {ApiKey: 18, MaxVersion: 3}}),
			"MetadataRequest":    sarama.NewMockMetadataResponse(c.t).SetLeader("orders", 0, id),
		})
	}
}

func (c *pingedCluster) pass(d time.Duration) {
	for range d / pingInterval {
		c.now = c.now.Add(pingInterval)
		c.pingAll(c.now)
	}
}

// fail makes connections to a broker fail with err for the given time.
func (c *pingedCluster) fail(id int, err error, d time.Duration) {
	c.watcher.brokers[id].drop()
	c.network.down, c.network.err = c.mocks[id].Addr(), err
	c.pass(d)
	c.network.down = ""
}

func (c *pingedCluster) want(brokersUp, offline int) {
	c.t.Helper()
	gotUp, _, _ := c.health.brokersUp.bounds()
	_, gotOffline, _ := c.health.offline.bounds()
	if gotUp != brokersUp || gotOffline != offline {
		c.t.Errorf("got %d brokers up and %d partitions offline, want %d and %d", gotUp, gotOffline, brokersUp, offline)
	}
}

func TestPinger_KeepsShortOutageForTwoIntervals(t *testing.T) {
	c := newPingedCluster(t)
	c.pass(time.Minute)
	c.want(3, 0)
	c.setLeader(-1)
	c.fail(0, errRefused, 2*time.Second)
	c.setLeader(0)
	c.pass(time.Minute)
	c.want(2, 1)
	c.pass(pingInterval)
	c.health.addPartitions(c.now, &Cluster{}) // a poll
	c.want(3, 0)
}

func TestPinger_RollingRestartCountsOneBrokerDown(t *testing.T) {
	c := newPingedCluster(t)
	for id := range c.mocks {
		c.fail(id, errRefused, 5*time.Second)
	}
	c.want(2, 0)
}

func TestPinger_RequestsNoMetadataFromStableCluster(t *testing.T) {
	c := newPingedCluster(t)
	c.pass(settleTime + pingInterval)
	c.setLeader(-1)
	c.pass(time.Minute)
	c.want(3, 0)
}

func TestPinger_BacksOffWhenRejected(t *testing.T) {
	c := newPingedCluster(t)
	c.fail(0, errors.New("remote error: tls: bad certificate"), time.Minute)
	if got := c.network.attempts.Load(); got != maxRejections+1 {
		t.Errorf("got %d connections in a minute, want %d", got, maxRejections+1)
	}
	c.want(2, 0)
	c.pass(2 * time.Minute)
	c.want(3, 0)
}
