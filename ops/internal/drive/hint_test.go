package drive

import (
	"slices"
	"testing"
)

func TestParagraphs_KeepsHintWithItsError(t *testing.T) {
	got := paragraphs("second error\nhint: do this\nfirst error\n")
	if want := []string{"second error\n  hint: do this", "first error"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
