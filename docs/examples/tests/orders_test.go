//go:build integration

package shop

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"weir/ops/testcluster"
)

func TestOrders_SurviveKilledLeader(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Options{Brokers: 3, Include: []string{"shop.yaml"}})
	client := connect(t, cluster)
	produce(t, client)
	leader, _, _ := client.PartitionLeader("shop.orders", 0)
	if err := cluster.Fault(t.Context(), testcluster.Kill, cluster.Machines[leader]); err != nil {
		t.Fatal(err)
	}
	if offset := produce(t, client); offset != 1 {
		t.Errorf("got offset %d, want 1", offset)
	}
}

func connect(t *testing.T, cluster *testcluster.Cluster) *kgo.Client {
	roots := x509.NewCertPool()
	if ca, err := os.ReadFile(cluster.Authority); !roots.AppendCertsFromPEM(ca) {
		t.Fatal("cannot read the CA certificate:", err)
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(cluster.Bootstrap, ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(scram.Auth{User: cluster.User, Pass: cluster.Password}.AsSha512Mechanism()),
		kgo.RecordDeliveryTimeout(2*time.Minute),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func produce(t *testing.T, client *kgo.Client) (offset int64) {
	record, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "shop.orders", Value: []byte("order")}).First()
	if err != nil {
		t.Fatal(err)
	}
	return record.Offset
}
