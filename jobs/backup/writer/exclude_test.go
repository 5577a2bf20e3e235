package writer_test

import (
	"strings"
	"testing"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
)

func TestWriter_Exclude(t *testing.T) {
	b := backuptest.New()
	exclude := func(patterns ...string) *archive.Checkpoint {
		b.Options.Exclude, b.Writer = patterns, nil
		return b.Checkpoint(t)
	}
	b.Create("app-repartitioned", 1, nil)
	purged := b.Create("app-repartition", 1, nil).Partitions[0]
	purged.Start, purged.End = 5, 5
	head := exclude(".*-repartition", "_.*")
	for name, want := range map[string]bool{"app-repartition": false, "app-repartitioned": true, archive.OffsetsTopic: true} {
		if got := head.In(archive.Active, name) != nil; got != want {
			t.Errorf("%s is copied: got %t, want %t", name, got, want)
		}
	}
	if topic := exclude().In(archive.Active, "app-repartition"); topic == nil || len(topic.Gaps) > 0 {
		t.Errorf("without the pattern: got %+v, want a copy without a gap", topic)
	}
	if exclude("app-.*").In(archive.Excluded, "app-repartition") == nil {
		t.Error("a new pattern did not end the generation")
	}
}

func TestWriter_GapSuggestsExcludeForRepartitionTopics(t *testing.T) {
	for topic, want := range map[string]bool{"app-words-repartition": true, "app-join-subscription-response-topic": true, "app-counts-changelog": false} {
		b := backuptest.New()
		log := b.Create(topic, 1, nil).Partitions[0]
		b.Checkpoint(t)
		log.Start, log.End = 5, 5
		if got := b.Checkpoint(t).Incidents; len(got) != 1 || strings.Contains(got[0].Message, "exclude") != want {
			t.Errorf("%s: got %v, want one incident that suggests exclude: %t", topic, got, want)
		}
	}
}
