package configdef

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
)

func kafkaReleases(t *testing.T) (all []string) {
	t.Helper()
	files, err := fs.Glob(tables, "[0-9]*.tsv")
	if err != nil || len(files) == 0 {
		t.Fatalf("found the tables %v: %v", files, err)
	}
	for _, file := range files {
		all = append(all, strings.TrimSuffix(file, ".tsv"))
	}
	return all
}

func TestClasses_CoverEverySettingOnce(t *testing.T) {
	defined := map[string]bool{"super.users": true, "allow.everyone.if.no.acl.found": true} // the authorizer reads them
	for _, series := range kafkaReleases(t) {
		for _, name := range slices.Concat(Of(series).Names(Broker), Of(series).Names(Topic)) {
			if defined[name] = true; classOf(name) == "" {
				t.Errorf("Kafka %s: %s is not classified; add it to deletion.go if a change of it can delete data, and otherwise to classes.txt", series, name)
			}
		}
	}
	var listed []string
	for line := range strings.Lines(classTable) {
		if !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "[") {
			listed = append(listed, strings.Fields(line)...)
		}
	}
	for _, d := range deletions {
		listed = append(listed, slices.Compact(append([]string{d.Name}, d.OnBroker...))...)
	}
	for _, name := range listed {
		if !defined[name] {
			t.Errorf("%s is classified twice, or no release defines it", name)
		}
		delete(defined, name)
	}
}

func TestDeletions_HaveKafkasDefaults(t *testing.T) {
	for _, series := range kafkaReleases(t) {
		topic, broker := Of(series).Defaults(Topic), Of(series).Defaults(Broker)
		for _, d := range deletions {
			if value, set := topic[d.Name]; set && value != d.Default || d.Inherited(broker) != d.Default {
				t.Errorf("Kafka %s: %s defaults to %q on a topic and %q on a broker, want %q", series, d.Name, value, d.Inherited(broker), d.Default)
			}
		}
	}
}

func TestKeepsMore(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		isLast, want   bool
	}{
		{"retention.ms", "1", "2", false, true},
		{"retention.ms", "-1", "2", false, false},
		{"retention.ms", "", "-1", false, true},
		{"log.retention.hours", "", "9000", true, false}, // a setting in another unit may apply
		{"cleanup.policy", "delete", "compact", false, false},
		{"min.cleanable.dirty.ratio", "0.5", "1", false, true},
		{"min.cleanable.dirty.ratio", "1", "", false, false},
		{"segment.jitter.ms", "0", "1000", false, false},
		{"remote.storage.enable", "", "true", false, true},
		{"remote.storage.enable", "true", "false", false, false},
		{"log.cleaner.threads", "", "2", true, true},
		{"log.cleaner.threads", "0", "", true, false},
		{"offsets.retention.minutes", "", "20000", true, true},
		{"offsets.retention.minutes", "", "20000", false, false},
		{"offsets.retention.minutes", "20000", "", true, false},
		{"min.insync.replicas", "1", "2", false, true},
		{"local.retention.ms", "-2", "1000", false, false},
	} {
		if got := KeepsMore(c.name, c.from, c.to, c.isLast); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
