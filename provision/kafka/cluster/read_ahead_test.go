package cluster

import (
	"context"
	"net"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/idle"
	"weir/provision/remote/timeout"
)

// mockCluster has two brokers in ZooKeeper mode, and an Admin that reuses its connections.
type mockCluster struct {
	brokers []*sarama.MockBroker
	admin   *Admin
}

func newMockCluster(t *testing.T) mockCluster {
	c := mockCluster{brokers: []*sarama.MockBroker{sarama.NewMockBroker(t, 0), sarama.NewMockBroker(t, 1)}}
	for _, b := range c.brokers {
		t.Cleanup(b.Close)
		c.serve(t, b, 0, "1", "a")
	}
	pool := &idle.Pool{}
	t.Cleanup(pool.Close)
	version, _ := kafka.LookUp(kafka.DefaultVersion)
	version = version.In(kafka.ZooKeeper)
	var err error
	c.admin, err = NewAdmin([]string{c.brokers[0].Addr()}, version, idle.Dialer{Dialer: &net.Dialer{}, Pool: pool}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.admin.Close() })
	return c
}

// serve sets what one broker reports.
func (c mockCluster) serve(t *testing.T, b *sarama.MockBroker, controller int32, minISR string, topics ...string) {
	metadata := sarama.NewMockMetadataResponse(t).SetController(controller)
	for _, other := range c.brokers {
		metadata.SetBroker(other.Addr(), other.BrokerID())
	}
	settings := &sarama.DescribeConfigsResponse{Version: 2}
	settings.Resources = []*sarama.ResourceResponse{{Type: sarama.BrokerResource}}
	for _, name := range topics {
		metadata.SetLeader(name, 0, 0)
		settings.Resources = append(settings.Resources, &sarama.ResourceResponse{
			Type: sarama.TopicResource, Name: name,
			Configs: []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: minISR}},
		})
	}
	keys := []sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}, {ApiKey: 32, MaxVersion: 2}}
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest":     sarama.NewMockApiVersionsResponse(t).SetApiKeys(keys),
		"MetadataRequest":        metadata,
		"DescribeConfigsRequest": sarama.NewMockWrapper(settings),
	})
}

// withLongTimeouts returns a context in which no early view expires on a busy host.
func withLongTimeouts(t *testing.T) context.Context { return timeout.With(t.Context(), 100) }

func (c mockCluster) view(t *testing.T) View {
	t.Helper()
	v, err := c.admin.View(withLongTimeouts(t))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func (c mockCluster) metadataRequests() (n int) {
	for _, b := range c.brokers {
		for _, exchange := range b.History() {
			if _, is := exchange.Request.(*sarama.MetadataRequest); is {
				n++
			}
		}
	}
	return n
}

func TestView_NewClientIsNotRefreshed(t *testing.T) {
	c := newMockCluster(t)
	c.view(t)
	if n := c.metadataRequests(); n != 3 {
		t.Errorf("got %d metadata requests, want 3: the probe, the client's and the view's", n)
	}
}

func TestView_ReadsAheadWithoutExtraRequests(t *testing.T) {
	c := newMockCluster(t)
	c.view(t)
	source := c.admin.lastSource.Load()
	before := c.metadataRequests()
	c.serve(t, c.brokers[0], 0, "2", "a")
	v := c.view(t)
	if source == nil || c.admin.lastSource.Load() != source {
		t.Error("the early view was not used")
	}
	if n := c.metadataRequests() - before; n != 2 {
		t.Errorf("got %d metadata requests, want 2", n)
	}
	if !v.Knows(allParts) || v.Partitions[0].MinISR != 2 {
		t.Errorf("got %+v, want a complete view with the new min.insync.replicas", v)
	}
}

func TestView_ReadsSettingsOfNewTopic(t *testing.T) {
	c := newMockCluster(t)
	c.view(t)
	c.serve(t, c.brokers[0], 0, "2", "a", "b")
	v := c.view(t)
	if !slices.Equal(v.TopicNames(), []string{"a", "b"}) || v.Of("b")[0].MinISR != 2 {
		t.Errorf("got %+v, want both topics with their settings", v.Partitions)
	}
}

func TestView_DiscardsEarlyViewOfFormerController(t *testing.T) {
	c := newMockCluster(t)
	c.view(t)
	c.serve(t, c.brokers[0], 1, "1", "a")
	c.serve(t, c.brokers[1], 1, "2", "a")
	if v := c.view(t); v.Partitions[0].MinISR != 2 {
		t.Errorf("got %+v, want the settings that the new controller reports", v.Partitions)
	}
}
