package stackfile

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
)

func TestSections_MapOfStrings(t *testing.T) {
	listener := config.ExternalListener{Name: "NAT", Machines: map[string]string{"b": "y", "a": "x"}}
	got, err := Sections(config.Config{Kafka: &config.Kafka{ExternalListeners: []config.ExternalListener{listener}}})
	if want := "machines: {a: x, b: \"y\"}\n"; err != nil || !strings.Contains(string(got), want) {
		t.Errorf("got %v and\n%s\nwant %s", err, got, want)
	}
}
