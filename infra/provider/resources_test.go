package provider

import (
	"slices"
	"testing"

	"weir/provision/component/catalog"
)

func TestDescriptors_MatchCatalog(t *testing.T) {
	var got, want []string
	for _, d := range descriptors() {
		token, err := d.build(&Env{}).GetToken()
		if err != nil || token.Name().String() != d.kind {
			t.Errorf("the descriptor of %s builds the resource %s (error %v)", d.kind, token, err)
		}
		got = append(got, d.kind)
	}
	for _, r := range catalog.Resources() {
		want = append(want, r.Kind)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the provider has the resources %q, but provision/component/catalog lists %q", got, want)
	}
}
