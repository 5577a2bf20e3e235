package issued

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/security/clientcert"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

const (
	// maxReplicas is the replication factor of Kafka's own internal topics.
	maxReplicas = 3
	// writeTimeout allows for the election of a leader for a new topic, or after a broker has failed.
	writeTimeout = 30 * time.Second
)

// Add records a new certificate that ca has signed, and creates the topic if necessary. The certificate replaces the user's
// certificates that need renewal, and the one with the serial number renews, which may be empty.
func Add(ctx context.Context, s *opsconn.Session, leaf, ca *x509.Certificate, renews string, now time.Time) error {
	me := runlog.Begin{}.WithCurrentProcess()
	added := clientcert.Record{
		User: leaf.Subject.CommonName, Serial: Serial(leaf), NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter,
		CA: clientcert.CAID(ca), IssuedBy: me.Who + "@" + me.On,
	}
	err := rollout.Wait(ctx, timeout.Scaled(ctx, writeTimeout), func(ctx context.Context) error {
		records, err := read(ctx, s)
		if err == nil && len(records) == 0 {
			err = createTopic(ctx, s)
		}
		if err != nil {
			return err
		}
		return write(ctx, s, append([]clientcert.Record{added}, replaced(evaluate(records, s.Cluster, now), added, renews)...))
	}, nil)
	if err != nil {
		return fmt.Errorf("cannot record the certificate in topic %s: %w", clientcert.Topic, err)
	}
	return nil
}

// replaced returns the updated records of the certificates that a new one replaces. A user's other certificates are kept
// current, because they probably belong to other instances of the application.
func replaced(existing []Certificate, added clientcert.Record, renews string) (all []clientcert.Record) {
	for _, c := range existing {
		if c.User == added.User && c.Serial != added.Serial && c.ReplacedBy == "" && (c.Status != Valid || c.Serial == renews) {
			c.ReplacedBy = added.Serial
			all = append(all, c.Record)
		}
	}
	return all
}

func createTopic(ctx context.Context, s *opsconn.Session) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	err = admin.Create(ctx, kafka.Topic{
		Name: clientcert.Topic, Partitions: 1, ReplicationFactor: int16(min(maxReplicas, len(s.Cluster.Kafka.Brokers))),
		Config: map[string]string{"cleanup.policy": "compact"},
	})
	if errors.Is(err, sarama.ErrTopicAlreadyExists) {
		return nil
	}
	return err
}

// write produces the records in order. Repeating it is harmless, because the latest record for a key wins.
func write(ctx context.Context, s *opsconn.Session, records []clientcert.Record) error {
	client, err := s.Client(ctx)
	if err != nil {
		return err
	}
	_, err = timeout.Bounded(ctx, func() (none struct{}, err error) {
		producer, err := sarama.NewSyncProducerFromClient(client)
		if err != nil {
			return none, err
		}
		defer producer.Close()
		for _, r := range records {
			message, err := r.Message()
			if err == nil {
				_, _, err = producer.SendMessage(message)
			}
			if err != nil {
				return none, err
			}
		}
		return none, nil
	})
	return err
}
