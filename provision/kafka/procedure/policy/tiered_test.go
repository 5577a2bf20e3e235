package policy

import (
	"context"
	"errors"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/release/plugin"
)

func tieredSpec(change func(*kafka.Spec)) kafka.Spec {
	s := kafkatest.Combined("4.4.0")
	s.Plugins = []plugin.Plugin{{Name: "tiered", Isolated: true}}
	s.Config = map[string]string{
		kafka.TieredStorageKey: "true", "remote.log.storage.manager.class.name": "a.Manager",
		"remote.log.storage.manager.class.path": "/opt/weir/kafka/current/plugins/tiered/*",
	}
	change(&s)
	return s
}

func TestCheckTieredStorage(t *testing.T) {
	set := func(key, value string) kafka.Spec { return tieredSpec(func(s *kafka.Spec) { s.Config[key] = value }) }
	tiered, plain, adopting := tieredSpec(func(*kafka.Spec) {}), kafkatest.Combined("4.4.0"), kafkatest.Combined("4.4.0")
	adopting.Adopt = true
	events := func(context.Context) ([]string, error) { return []string{"events"}, nil }
	none := func(context.Context) ([]string, error) { return nil, nil }
	down := func(context.Context) ([]string, error) { return nil, errors.New("down") }
	const refused = "1 topic would be unreadable: events"
	for name, c := range map[string]struct {
		spec     kafka.Spec
		previous []kafka.Spec
		list     func(context.Context) ([]string, error)
		want     string
	}{
		"all removed":         {plain, []kafka.Spec{tiered}, events, refused},
		"disabled":            {set(kafka.TieredStorageKey, "false"), []kafka.Spec{tiered}, events, refused},
		"no class":            {set("remote.log.storage.manager.class.name", ""), []kafka.Spec{tiered}, events, refused},
		"no class path":       {set("remote.log.storage.manager.class.path", ""), []kafka.Spec{tiered}, events, refused},
		"plugin removed":      {tieredSpec(func(s *kafka.Spec) { s.Plugins = nil }), []kafka.Spec{tiered}, events, refused},
		"interrupted removal": {plain, []kafka.Spec{plain, tiered}, events, refused},
		"adopted without it":  {adopting, nil, events, refused},
		"brokers down":        {plain, []kafka.Spec{tiered}, down, "without knowing whether a topic uses it"},
		"failed first try":    {plain, []kafka.Spec{tiered, plain}, down, ""},
		"no tiered topic":     {plain, []kafka.Spec{tiered}, none, ""},
		"another bucket":      {set("rsm.config.storage.s3.bucket.name", "b"), []kafka.Spec{tiered}, events, ""},
		"kept":                {set("rsm.config.chunk.size", "1"), []kafka.Spec{tiered}, nil, ""},
		"never used":          {plain, []kafka.Spec{plain}, nil, ""},
	} {
		if err := checkTieredStorage(t.Context(), c.list, c.spec, c.previous, func(string) {}); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
	if moved := set("rsm.config.storage.s3.bucket.name", "b").MovedTieredStorage(tiered); len(moved) != 1 {
		t.Errorf("got the moved settings %v, want the bucket", moved)
	}
}
