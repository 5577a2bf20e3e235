package revert_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"weir/ops/internal/drive/revert"
)

func TestFind_IncludedFiles(t *testing.T) {
	const including = "{include: [a.yaml, b.yaml]}"
	commit := func(c *checkout, a, b string) string {
		for name, text := range map[string]string{"a.yaml": a, "b.yaml": b} {
			if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644); err != nil {
				c.t.Fatal(err)
			}
		}
		return c.commit(including)
	}
	const none, lowered = "topics: []", "topics[orders].config.retention.ms would change from 2592000000 to 604800000"
	for _, tc := range []struct {
		name string
		run  func(*checkout)
		want []string
	}{
		{"moved between files", func(c *checkout) { commit(c, none, retention(7)) }, nil},
		{"not pulled", func(c *checkout) { c.apply(unfetched, retention(30)) }, []string{lowered}},
		{"a new user not pulled", func(c *checkout) {
			c.apply(unfetched, "{users: {shop: {}}, "+retention(7)[1:])
		}, []string{"users would be removed"}},
		{"squashed, then reverted in the included file", func(c *checkout) {
			c.apply(unfetched, retention(30))
			commit(c, retention(30), none)
			commit(c, retention(7), none)
		}, nil},
		{"applied by the Pulumi CLI", func(c *checkout) { c.apply(commit(c, retention(30), none), including) }, nil},
		{"applied by the Pulumi CLI, and an older commit checked out", func(c *checkout) {
			c.apply(commit(c, retention(30), none), including)
			c.git("checkout", "--quiet", "HEAD~")
		}, []string{lowered}},
		{"applied by the Pulumi CLI, and not pulled", func(c *checkout) { c.apply(unfetched, including) },
			[]string{"the included files may be outdated, because the applied commit is missing from this clone"}},
		{"applied by the Pulumi CLI from a lost commit, then by ops", func(c *checkout) {
			c.apply(unfetched, including)
			c.apply(unfetched, retention(30))
		}, []string{lowered}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCheckout(t, retention(7))
			commit(c, retention(7), none)
			tc.run(c)
			reverts, err := revert.Find(t.Context(), c.dir, c.file(), func() ([]revert.Update, error) { return c.history, nil })
			var got []string
			for _, r := range reverts {
				got = append(got, r.Change)
			}
			if err != nil || !slices.Equal(got, tc.want) {
				t.Errorf("got %q, %v; want %q", got, err, tc.want)
			}
		})
	}
}
