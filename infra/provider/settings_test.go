package provider

import (
	"maps"
	"net"
	"strconv"
	"testing"

	"github.com/IBM/sarama"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/remote/remotetest"
)

// brokerWithDrift returns a mock broker whose dynamic configs differ from server.properties.
func brokerWithDrift(t *testing.T) *sarama.MockBroker {
	t.Helper()
	broker := sarama.NewMockBroker(t, 0)
	t.Cleanup(broker.Close)
	own := func(entries ...*sarama.ConfigEntry) *sarama.DescribeConfigsResponse {
		return &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{Type: sarama.BrokerResource, Name: "0", Configs: entries}}}
	}
	inSync := &sarama.ConfigEntry{Name: "min.insync.replicas", Value: "7", Source: sarama.SourceDynamicBroker}
	cleaner := &sarama.ConfigEntry{Name: "log.cleaner.threads", Value: "2", Source: sarama.SourceDynamicBroker} // not set in server.properties
	retention := &sarama.ConfigEntry{Name: "log.retention.ms", Value: "60000", Source: sarama.SourceDynamicDefaultBroker}
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 32, MaxVersion: 2},
		}),
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetController(0).SetBroker(broker.Addr(), 0),
		"DescribeConfigsRequest": sarama.NewMockSequence(own(inSync, cleaner), own(retention), own(inSync, retention)),
	})
	return broker
}

func TestRead_ReportsDynamicConfigDrift(t *testing.T) {
	broker := brokerWithDrift(t)
	declaration := validInputs(t, "Kafka")
	declaration["port"] = property.New(float64(portOf(t, broker.Addr())))
	declaration["brokers"] = list(property.New(object{
		"machine": text("m1"), "id": property.New(0.0), "address": text("127.0.0.1"),
		"connection": connectionTo(remotetest.Start(t, remotetest.Config{Name: "m1"})),
	}))
	inputs := mustCheck(t, "Kafka", declaration, property.Map{})
	res, err := serve(t).Read(p.ReadRequest{ID: "it", Urn: urn("Kafka"), Properties: stored("Kafka", inputs), Inputs: inputs})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, d := range at(res.Properties.Get("drift"), "m1").AsArray().All {
		if at(d, "kind").AsString() == "setting" {
			got[at(d, "target").AsString()] = at(d, "found").AsString() + "; " + at(d, "expected").AsString()
		}
	}
	want := map[string]string{
		"min.insync.replicas": "7 on the running broker; 1, as in server.properties",
		"log.retention.ms":    "60000 on the running broker; log.retention.hours=168, as in server.properties",
	}
	if !maps.Equal(got, want) {
		t.Errorf("drift: got  %v\nwant %v", got, want)
	}
	shown := at(res.Inputs.Get(lifecycle.MachinesKey), "m1", "settings")
	if !shown.IsMap() || shown.AsMap().Len() != len(want) {
		t.Errorf("got %v as input: the engine finds no change, and no up sets it back", shown)
	}
}

func portOf(t *testing.T, address string) int {
	t.Helper()
	_, text, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return port
}
