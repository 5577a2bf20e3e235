package kafka_test

import (
	"slices"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/testenv/golden"
)

func TestTLS_RoundTrip(t *testing.T) {
	s := kafkatest.Encrypted("the authority")
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	state := states["m2"]
	golden.Compare(t, "kraft/tls.properties", kafkatest.File(t, state, "server.properties").Content)
	mark := certificate.ShortFingerprint("the authority")
	key, trust := kafkatest.File(t, state, "broker-"+mark+".pem"), kafkatest.File(t, state, "authority-"+mark+".pem")
	if !key.Secret || key.Mode != 0o400 || key.Owner != s.Layout.User || key.Content != "key and certificate of m2" || trust.Content != "the authority" {
		t.Errorf("got %+v and %+v; want the key for the brokers' user alone", key, trust)
	}
	if v := state.Services[0]; slices.Contains(v.Watches, key.Path) || !slices.Contains(v.Watches, trust.Path) || !slices.Equal(v.Ports, []int{9092, 9091, 9094, 9093}) {
		t.Errorf("got %+v; want another authority to restart the broker, a new certificate not to, and four ports", v)
	}
	texts := map[string]string{}
	for _, f := range state.Files {
		texts[f.Path] = f.Content
	}
	read, err := kafka.Read(texts, s.Version, "")
	if err != nil || read.TLS == nil || read.TLS.Port != 9094 || read.TLS.BrokersPort != 9091 || len(read.Config) > 0 {
		t.Errorf("read back: %+v, config %v, %v; want the two ports, and no settings of a person's", read.TLS, read.Config, err)
	}
}

func TestValidate_TLS(t *testing.T) {
	for _, c := range []struct {
		name, path string
		change     func(*kafka.Spec)
	}{
		{"valid", "", func(*kafka.Spec) {}},
		{"with ZooKeeper", "tls", func(s *kafka.Spec) {
			s.Mode, s.Version, s.ZooKeeper = kafka.ZooKeeper, "3.9.2", []string{"192.168.1.1:2181"}
		}},
		{"conflict with the controller port", "tls.port", func(s *kafka.Spec) { s.TLS.Port = 9093 }},
		{"conflict with the plaintext port", "tls.brokersPort", func(s *kafka.Spec) { s.TLS.BrokersPort = 9092 }},
		{"one port for both", "tls.port", func(s *kafka.Spec) { s.TLS.Port = 9091 }},
		{"port out of range", "tls.port", func(s *kafka.Spec) { s.TLS.Port = 70000 }},
		{"client authentication on all listeners", "config", func(s *kafka.Spec) { s.Config = map[string]string{"ssl.client.auth": "required"} }},
		{"custom keystore setting", "config", func(s *kafka.Spec) { s.Config = map[string]string{"ssl.keystore.password": "x"} }},
		{"privileged port", "tls.port", func(s *kafka.Spec) { s.TLS.Port = 22 }},
		{"invalid client authentication value", `config["listener.name.clients.ssl.client.auth"]`, func(s *kafka.Spec) { s.Config = map[string]string{"listener.name.clients.ssl.client.auth": "maybe"} }},
		{"client authentication on the client listener only", "", func(s *kafka.Spec) { s.Config = map[string]string{"listener.name.clients.ssl.client.auth": "required"} }},
	} {
		s := kafkatest.Encrypted("the authority")
		c.change(&s)
		wantProblemAt(t, c.name, s, c.path)
	}
}

func TestTLS_KnowsOwnAndEarlierCA(t *testing.T) {
	const (
		current = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
		earlier = "-----BEGIN CERTIFICATE-----\nBBBB\n-----END CERTIFICATE-----\n"
	)
	settings := kafka.TLS{Authority: current + earlier, AuthorityMark: certificate.ShortFingerprint(current + earlier)}
	for mark, want := range map[string]bool{settings.AuthorityMark: true, certificate.ShortFingerprint(earlier): true, "unknown": false} {
		if got := settings.CanFollow(mark); got != want {
			t.Errorf("mark %s: got %t, want %t", mark, got, want)
		}
	}
}
