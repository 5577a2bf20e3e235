package backuptest

import (
	"reflect"
	"testing"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
)

// Use restarts the writer with another store.
func (b *Backup) Use(s store.Store) { b.Options.Store, b.Archive.Store, b.Writer = s, s, nil }

// WantRestored restores a topic into a new cluster, and compares its records and groups with the source.
func (b *Backup) WantRestored(t testing.TB, from store.Reader, topic string) {
	t.Helper()
	target := NewCluster("target")
	r := restore.Request{Archive: archive.Archive{Store: from}, Client: target.Client(), Topics: []string{topic}, Now: b.Clock}
	var err error
	if r.Head, _, err = r.Archive.Head(t.Context()); err != nil {
		t.Fatal(err)
	}
	plan, err := r.Plan(t.Context())
	if err == nil {
		err = r.Run(t.Context(), plan, func(*restore.Topic, float64) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, want := target.Topics[topic].Contents(), b.Topics[topic].Contents(); len(want) == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("restored %q, want %q", got, want)
	}
}
