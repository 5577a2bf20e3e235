package exporter

import (
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/security/clientcert"
)

// pollClientCertificates updates the certificates that were issued to the watched users and have not been replaced. It keeps
// the previous result while their topic has no leader, so that a firing alert does not resolve.
func (w *watcher) pollClientCertificates(alive []*broker, metadata *sarama.MetadataResponse) {
	topic := slices.IndexFunc(metadata.Topics, func(t *sarama.TopicMetadata) bool {
		return t.Name == clientcert.Topic && len(t.Partitions) > 0
	})
	if len(w.settings.CertificateUsers) == 0 || topic < 0 {
		return
	}
	leader := slices.IndexFunc(alive, func(b *broker) bool { return b.id == metadata.Topics[topic].Partitions[0].Leader })
	if leader < 0 {
		return
	}
	if all, err := withConn(w, alive[leader], clientcert.Read); err == nil {
		w.clientCertificates = slices.DeleteFunc(all, func(r clientcert.Record) bool {
			return r.ReplacedBy != "" || !slices.Contains(w.settings.CertificateUsers, r.User)
		})
	}
}
