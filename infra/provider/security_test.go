package provider

import (
	"testing"

	"weir/provision/kafka"
)

// Clients must migrate before authentication is enforced. The first change keeps the unauthenticated listeners,
// and a later one removes them after a refresh has found no anonymous clients.
func TestKafkaSecurity_EnforcedAfterClientsMigrate(t *testing.T) {
	yes, no := true, false
	with := func(s *KafkaSecurity) KafkaArgs { return KafkaArgs{Brokers: make([]KafkaBroker, 3), Security: s} }
	for _, c := range []struct {
		name string
		was  KafkaArgs
		want kafka.Stage
	}{
		{"new cluster", KafkaArgs{}, kafka.Closed},
		{"previously unauthenticated", with(nil), kafka.Moved},
		{"anonymous clients connected", with(&KafkaSecurity{Open: &yes}), kafka.Moved},
		{"no anonymous clients left", with(&KafkaSecurity{Open: &no}), kafka.Closed},
		{"already secured", with(&KafkaSecurity{}), kafka.Closed},
	} {
		now := KafkaSecurity{}
		now.keepOpen(&c.was)
		if got := now.spec().Stage; got != c.want {
			t.Errorf("%s: got stage %d, want %d", c.name, got, c.want)
		}
	}
}
