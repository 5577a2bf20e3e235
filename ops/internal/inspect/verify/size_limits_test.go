package verify

import (
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
)

func TestEvalSizeLimits(t *testing.T) {
	cluster := inventory.Cluster{Kafka: &inventory.Kafka{Brokers: map[string]int32{"m": 2}}, Topics: []inventory.Topic{{Name: "declared"}}}
	broker := func(limit string, source sarama.ConfigSource) settings {
		return settings{sizeLimits: map[string]sarama.ConfigEntry{"m": {Value: limit, Source: source}}}
	}
	topic := func(name, limit string) settings {
		return settings{topics: map[string]topicSettings{name: {overrides: map[string]string{"max.message.bytes": limit}}}}
	}
	for name, c := range map[string]struct {
		settings settings
		want     string
	}{
		"cluster-wide":   {broker("10", sarama.SourceDynamicDefaultBroker), "every write: `ops config set broker all --unset message.max.bytes`"},
		"one broker":     {broker("67", sarama.SourceDynamicBroker), "every write: `ops config set broker 2 --unset message.max.bytes`"},
		"in the file":    {broker("100", sarama.SourceStaticBroker), "every offset commit: raise it in kafka.config"},
		"only low":       {broker("2000", sarama.SourceStaticBroker), ""},
		"unknown":        {broker("", sarama.SourceUnknown), ""},
		"topic":          {topic("t", "0"), "`ops config set topic t --unset max.message.bytes`"},
		"smallest batch": {topic("t", "68"), ""},
		"offsets topic":  {topic(offsetsTopic, "100"), "every offset commit"},
		"declared topic": {topic("declared", "0"), ""},
	} {
		got := ""
		for _, f := range evalSizeLimits(cluster, c.settings) {
			got += f.Found + ": " + f.Next
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
