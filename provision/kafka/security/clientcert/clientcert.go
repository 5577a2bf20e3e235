// Package clientcert defines the records of the client certificates that ops has issued, and reads them from their topic. The
// exporter, the provider and ops share it.
//
// This package is not part of weir's public API.
package clientcert

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

// Topic is compacted and has one partition. The key of a record is the serial number of a certificate.
const Topic = "__weir_client_certificates"

const (
	// fetchVersion is supported by Kafka 0.11 to 4.
	fetchVersion = 4
	// fetchBytes and maxFetches limit a read to about 100,000 records.
	fetchBytes = 1 << 20
	maxFetches = 32
)

// Record describes an issued certificate. Its JSON form is stable: fields are only ever added.
type Record struct {
	// User is the user that the certificate identifies.
	User string `json:"user"`
	// Serial is the serial number, in uppercase hexadecimal.
	Serial string `json:"serial"`
	// NotBefore is the start of the validity period.
	NotBefore time.Time `json:"notBefore"`
	// NotAfter is the expiry time.
	NotAfter time.Time `json:"notAfter"`
	// CA is the SHA-256 digest of the issuing CA's subject and public key.
	CA string `json:"ca"`
	// IssuedBy is the operator who issued the certificate, as USER@HOST.
	IssuedBy string `json:"issuedBy"`
	// ReplacedBy is the serial number of the certificate that renewed this one. A replaced certificate is valid until it
	// expires, but its expiry causes no alert.
	ReplacedBy string `json:"replacedBy,omitempty"`
}

// CAID identifies a CA by subject and key, because its certificates stay valid if the CA itself is certified again.
func CAID(ca *x509.Certificate) string {
	sum := sha256.Sum256(slices.Concat(ca.RawSubject, ca.RawSubjectPublicKeyInfo))
	return hex.EncodeToString(sum[:])
}

var serialPattern = regexp.MustCompile(`^[0-9A-F]{1,64}$`)

// Message returns the record as a message for [Topic].
func (r Record) Message() (*sarama.ProducerMessage, error) {
	value, err := json.Marshal(r)
	return &sarama.ProducerMessage{Topic: Topic, Key: sarama.StringEncoder(r.Serial), Value: sarama.ByteEncoder(value)}, err
}

// Read returns the latest record of each certificate from the leader of [Topic], sorted by user and expiry. It skips invalid
// records, because any user with a wildcard ACL can write to the topic.
func Read(leader *sarama.Broker) ([]Record, error) {
	latest, next := map[string]Record{}, int64(0)
	for range maxFetches {
		block, err := rawrequest.Fetch{Version: fetchVersion, Topic: Topic, Offset: next, MaxBytes: fetchBytes}.From(leader)
		if err != nil {
			return nil, fmt.Errorf("read topic %s: %w", Topic, err)
		}
		from := next
		next, _ = rawrequest.Walk(block, from, func(_ int64, _ *sarama.RecordBatch, message *sarama.Record) bool {
			collect(message, latest)
			return true
		})
		if next >= block.HighWaterMarkOffset || next == from { // compaction can leave nothing before the high watermark
			return slices.SortedFunc(maps.Values(latest), compare), nil
		}
	}
	return nil, fmt.Errorf("topic %s is larger than %d MiB", Topic, maxFetches*fetchBytes>>20)
}

func collect(message *sarama.Record, latest map[string]Record) {
	var r Record
	switch key := string(message.Key); {
	case message.Value == nil:
		delete(latest, key)
	case json.Unmarshal(message.Value, &r) == nil && r.Serial == key && serialPattern.MatchString(key):
		latest[key] = r
	}
}

func compare(a, b Record) int {
	return cmp.Or(cmp.Compare(a.User, b.User), a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Serial, b.Serial))
}
