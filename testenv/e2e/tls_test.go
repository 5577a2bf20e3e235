package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/security/certificate"
)

// wantTLSWrites checks that a TLS client can create a topic and produce to it, and that a client trusting a
// different CA rejects the brokers.
func (k kraft) wantTLSWrites(t *testing.T) {
	other, err := certificate.NewCA(kraftStack, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ caPEM, wantErr string }{
		{k.mustOps(t, 0, "certificate").stdout, ""},
		{other.Certificate, "certificate signed by unknown authority"},
	} {
		config := loadConfig()
		config.Net.TLS.Enable, config.Net.TLS.Config = true, &tls.Config{RootCAs: x509.NewCertPool()}
		if !config.Net.TLS.Config.RootCAs.AppendCertsFromPEM([]byte(c.caPEM)) {
			t.Fatalf("got %q, want a certificate in PEM format", c.caPEM)
		}
		err := writeTo(k.tlsBrokers(), config)
		if (err != nil) != (c.wantErr != "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("got %v, want %q", err, c.wantErr)
		}
	}
}

// tlsBrokers returns the addresses of the brokers' TLS listeners.
func (k kraft) tlsBrokers() (all []string) {
	for _, b := range k.brokers {
		all = append(all, strings.Replace(b, ":9092", ":9094", 1))
	}
	return all
}

func writeTo(brokers []string, config *sarama.Config) error {
	admin, err := sarama.NewClusterAdmin(brokers, config)
	if err != nil {
		return err
	}
	defer admin.Close()
	const topic = "with-tls"
	if err := admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3}, false); err != nil {
		return err
	}
	producerConfig := *config
	producerConfig.Metadata.Retry.Max = leaderRetries // the new topic may not have reached every broker yet
	producer, err := sarama.NewSyncProducer(brokers, &producerConfig)
	if err != nil {
		return err
	}
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("a message")})
	return err
}
