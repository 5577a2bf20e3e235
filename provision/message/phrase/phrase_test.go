package phrase_test

import (
	"testing"

	"weir/provision/message/phrase"
)

func TestFew_TruncatesLongLists(t *testing.T) {
	for want, items := range map[string][]string{
		"": nil, "a, b": {"a", "b"}, "a, b and 1 more": {"a", "b", "c"}, "a, b and 2 more": {"a", "b", "c", "d"},
	} {
		if got := phrase.JoinTruncated(items, 2); got != want {
			t.Errorf("of %q: got %q, want %q", items, got, want)
		}
	}
}

func TestCount_UsesSingularForOne(t *testing.T) {
	for n, want := range []string{"0 partitions", "1 partition", "2 partitions"} {
		if got := phrase.Count(n, "partition"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
