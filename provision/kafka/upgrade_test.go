package kafka_test

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
)

func TestCanUpgrade(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		mode           kafka.Mode
		may            bool
	}{
		{"Kafka 4 without ZooKeeper", "3.9.2", "4.4.0", kafka.KRaft, true},
		{"the next Kafka 4", "4.3.2", "4.4.0", kafka.KRaft, true},
		{"skipping series", "4.0.1", "4.4.0", kafka.KRaft, true},
		{"a patch release", "4.4.9", "4.4.10", kafka.KRaft, true},
		{"a patch release with ZooKeeper", "3.9.2", "3.9.3", kafka.ZooKeeper, true},
		{"Kafka 4 has no ZooKeeper", "3.9.2", "4.4.0", kafka.ZooKeeper, false},
		{"downgrade", "4.4.0", "3.9.2", kafka.KRaft, false},
		{"too old", "0.8.2.1", "3.9.2", kafka.ZooKeeper, false},
		{"unknown version", "3.9.2", "9.9.9", kafka.KRaft, false},
	} {
		if got := kafka.CanUpgrade(c.from, c.to, c.mode); got != c.may {
			t.Errorf("%s: from %s to %s: got %t, want %t", c.name, c.from, c.to, got, c.may)
		}
	}
}

func TestStates_AcceptsOnlyCompatibleVersions(t *testing.T) {
	for _, c := range []struct {
		was, now string
		refused  bool
	}{{"3.9.2", "4.4.0", false}, {"4.4.0", "3.9.2", false}, {"4.4.0", "4.3.2", false}, {"0.8.2.1", "4.4.0", true},
		{"4.1.2", "4.1.1", false}, {"4.0.7", "4.4.1", false}, {"4.5.0", "4.4.0", true}, {"4.10.0", "4.1.2", true}} {
		s := kafkatest.Combined(c.now)
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		want := states[s.Brokers[0].Machine]
		moves := machine.Moves(want, machine.Observed{
			Manifests: map[string]machine.Manifest{kafka.Component: {}},
			Links:     map[string]string{want.Releases[0].Link(): machine.ReleaseDir + "/kafka-" + c.was + "-abababababab"},
		})
		if (len(moves) > 0) != c.refused {
			t.Errorf("from %s to %s: got moves %v, want it refused: %t", c.was, c.now, moves, c.refused)
		}
	}
}

func featuresOf(version string, finalised map[string]int16) adminapi.Features {
	return adminapi.Features{Supported: kafka.VersionOrDefault(version).Levels, Finalised: finalised}
}

func TestUpgradableLevels(t *testing.T) {
	old := map[string]int16{"metadata.version": 21, "kraft.version": 0}
	all := map[string]int16{
		"metadata.version": 33, "transaction.version": 2, "group.version": 1, "eligible.leader.replicas.version": 1, "share.version": 2, "streams.version": 1,
	}
	for _, c := range []struct {
		name    string
		brokers []adminapi.Features
		want    string
	}{
		{"new software", []adminapi.Features{featuresOf("4.4.0", old), featuresOf("4.4.0", old)},
			"eligible.leader.replicas.version 0 of 1, group.version 0 of 1, metadata.version 21 of 33, share.version 0 of 2, streams.version 0 of 1, transaction.version 0 of 2"},
		{"one broker is not upgraded yet", []adminapi.Features{featuresOf("4.4.0", old), featuresOf("3.9.2", old)}, ""},
		{"raised", []adminapi.Features{featuresOf("4.4.0", all)}, ""},
		{"one broker has stale feature levels", []adminapi.Features{featuresOf("4.4.0", old), featuresOf("4.4.0", all)}, ""},
		{"ELR is opt-in in 4.0", []adminapi.Features{featuresOf("4.0.2", old)}, "group.version 0 of 1, metadata.version 21 of 25, transaction.version 0 of 2"},
		{"share groups are a preview in 4.1", []adminapi.Features{featuresOf("4.1.2", old), featuresOf("4.4.0", old)},
			"eligible.leader.replicas.version 0 of 1, group.version 0 of 1, metadata.version 21 of 27, transaction.version 0 of 2"},
		{"no brokers", nil, ""},
	} {
		var got []string
		for _, l := range kafka.UpgradableLevels(c.brokers) {
			got = append(got, l.String())
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: got  %s\nwant %s", c.name, text, c.want)
		}
	}
}

func TestDowngradeTargets_LimitedByFinalizedLevels(t *testing.T) {
	for _, c := range []struct {
		metadata int16
		want     []string
	}{{21, []string{"3.9.2", "4.0.2", "4.1.2", "4.2.2", "4.3.2"}}, {27, []string{"4.1.2", "4.2.2", "4.3.2"}}, {30, []string{"4.3.2"}}, {33, nil}} {
		if got := kafka.DowngradeTargets("4.4.0", kafka.KRaft, []kafka.Level{{"metadata.version", c.metadata, 34}, {"group.version", 0, 1}}); !slices.Equal(got, c.want) {
			t.Errorf("with metadata.version %d: got %v, want %v", c.metadata, got, c.want)
		}
	}
}
