package status

import (
	"reflect"
	"slices"
	"testing"

	"weir/ops/internal/components"
	"weir/ops/internal/components/spark"
)

func TestComponents_HaveFieldAndSection(t *testing.T) {
	var got, want []string
	for f := range reflect.TypeFor[Components]().Fields() {
		got = append(got, f.Tag.Get("json"))
	}
	for _, c := range components.All() {
		want = append(want, c.Name+",omitempty")
	}
	if sections := len(new(Components).sections()); !slices.Equal(got, want) || sections != len(want) {
		t.Errorf("got the fields %q and %d sections, want %q and a section for each", got, sections, want)
	}
}

func TestUnavailable_IncludesComponents(t *testing.T) {
	s := Status{Components: Components{Spark: &spark.Status{Unregistered: []string{"b"}}}}
	if got, want := s.unavailable(), []string{"Spark worker on b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
