package mirror

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/connect/lag"
)

func TestAddGroups_ListsConsumersWithoutCommits(t *testing.T) {
	b := sarama.NewMockBroker(t, 1)
	defer b.Close()
	listed := &sarama.ListGroupsResponse{
		Version:    4,
		Groups:     map[string]string{"new": "consumer", "idle": "consumer", "workers": "connect"},
		GroupsData: map[string]sarama.GroupData{"new": {GroupState: "Stable"}, "idle": {GroupState: "Empty"}, "workers": {GroupState: "Stable"}},
	}
	coordinators := sarama.NewMockFindCoordinatorResponse(t)
	for name := range listed.Groups {
		coordinators.SetCoordinator(sarama.CoordinatorGroup, name, b)
	}
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), b.BrokerID()),
		"ListGroupsRequest":      sarama.NewMockWrapper(listed),
		"FindCoordinatorRequest": coordinators,
		"OffsetFetchRequest":     sarama.NewMockOffsetFetchResponse(t),
	})
	config := sarama.NewConfig()
	config.Version, config.ApiVersionsRequest = sarama.V2_8_0_0, false
	client, err := sarama.NewClient([]string{b.Addr()}, config)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	o, s := healthy(), Status{}
	o.Groups, o.source.client, o.target.client = []string{".*"}, client, client
	if err := s.addGroups(&o, nil); err != nil || !slices.Equal(s.Groups, []Group{{Name: "new", Active: true}}) {
		t.Errorf("got %+v, %v", s.Groups, err)
	}
	b.SetHandlerByMap(map[string]sarama.MockResponse{"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), b.BrokerID()).SetLeader("__consumer_offsets", 0, -1)})
	if err := s.addGroups(&o, nil); err == nil || !strings.Contains(err.Error(), "has no leader") {
		t.Errorf("with an offline coordinator: got %v", err)
	}
}

// clusterWithGroups serves the records 0 to 3 of t0, and groups without members that have the given offsets in it.
// An offset of -1 means that the group has no offset.
func clusterWithGroups(t *testing.T, offsets map[string]int64) sarama.Client {
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	listed := &sarama.ListGroupsResponse{Version: 4, Groups: map[string]string{}, GroupsData: map[string]sarama.GroupData{}}
	coordinators, committed, fetched := sarama.NewMockFindCoordinatorResponse(t), sarama.NewMockOffsetFetchResponse(t), &sarama.FetchResponse{Version: 10}
	for name, offset := range offsets {
		listed.Groups[name], listed.GroupsData[name] = "", sarama.GroupData{GroupState: "Empty"}
		coordinators.SetCoordinator(sarama.CoordinatorGroup, name, b)
		committed.SetOffset(name, t0.Topic, t0.ID, offset, "", sarama.ErrNoError)
	}
	for offset := range int64(4) {
		fetched.AddRecord(t0.Topic, t0.ID, nil, sarama.StringEncoder("v"), offset)
	}
	fetched.SetLastOffsetDelta(t0.Topic, t0.ID, 3)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), b.BrokerID()).SetLeader(t0.Topic, t0.ID, b.BrokerID()),
		"ListGroupsRequest":      sarama.NewMockWrapper(listed),
		"FindCoordinatorRequest": coordinators,
		"OffsetFetchRequest":     committed,
		"FetchRequest":           sarama.NewMockWrapper(fetched),
	})
	config := sarama.NewConfig()
	config.Version, config.ApiVersionsRequest = sarama.V2_8_0_0, false
	client, err := sarama.NewClient([]string{b.Addr()}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

func TestCutover_ChecksGroupsInBothClusters(t *testing.T) {
	type offsets = map[string]int64
	const ahead, running = "ahead of the source in t, which it has not read there", "consumers of g are still running"
	for name, c := range map[string]struct {
		before, source, target offsets
		want                   string
	}{
		"an idle group":                {offsets{"g": 2}, offsets{"g": 2}, offsets{"g": 1}, ""},
		"a moving offset":              {offsets{"g": 1}, offsets{"g": 2}, offsets{"g": 1}, running},
		"a first commit":               {nil, offsets{"g": 2}, offsets{"g": 1}, running},
		"an offset only in the target": {nil, offsets{"g": -1}, offsets{"g": 1}, ahead},
		"a group only in the target":   {nil, offsets{"g": -1}, offsets{"g2": 4}, "ops group reset g2 --topic t --to-earliest"},
		"an offset at the start":       {nil, offsets{"g": -1}, offsets{"g": 0}, ""},
		"an offset after the end":      {nil, offsets{"g": -1}, offsets{"g": 9}, "outside the log of t-0"},
		"a group that is not selected": {nil, offsets{"g": -1}, offsets{"local": 4}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			o, before := caughtUp("abcd", "abcd", ""), map[string]lag.Positions{}
			o.Groups, o.source.client, o.target.client = []string{"g.*"}, clusterWithGroups(t, c.source), clusterWithGroups(t, c.target)
			for group, offset := range c.before {
				before[group] = lag.Positions{t0: offset}
			}
			cutover := NewCutover(o.Mirror, Status{}, silent())
			err := cutover.check(t.Context(), func() (observation, error) {
				err := cutover.Status.addGroups(&o, before)
				cutover.Status.decide()
				return o, err
			})
			if s := cutover.Status; err != nil || s.Safe != (c.want == "") || !strings.Contains(strings.Join(s.Blockers, ";"), c.want) {
				t.Errorf("got safe=%t because of %q, %v; want %q", s.Safe, s.Blockers, err, c.want)
			}
		})
	}
}

func TestAddGroups_BlocksOnGroupsThatAreSkippedByDefault(t *testing.T) {
	groups := map[string]int64{"connect-billing": 2, "connect-other-topic": -1, "console-consumer-1": 2}
	for exclude, want := range map[string]string{"": "skip the groups connect-billing, which", "con.*": ""} {
		o, s := caughtUp("abcd", "abcd", ""), Status{}
		o.Groups = []string{".*"}
		o.Config = map[string]string{"groups.exclude": exclude}
		o.source.client, o.target.client = clusterWithGroups(t, groups), clusterWithGroups(t, nil)
		err := s.addGroups(&o, nil)
		got := strings.Join(s.Blockers, ";")
		if err != nil || strings.Contains(got, "default exclusions") != (want != "") || !strings.Contains(got, want) {
			t.Errorf("groups.exclude %q: got %q and %v, want %q", exclude, got, err, want)
		}
	}
}

func TestNextOffsets_CountsPartitionsThatOnlyTheTargetHas(t *testing.T) {
	for offset, want := range map[int64]lag.Positions{4: {}, 5: {t0: 10}, 15: {t0: 10}} {
		if got := healthy().nextOffsets(nil, lag.Positions{t0: offset, {Topic: "local"}: 7}); !maps.Equal(got, want) {
			t.Errorf("offset %d in a copy that starts at 5: got %v, want %v", offset, got, want)
		}
	}
}

func TestWatchPeriod_CoversAutomaticCommits(t *testing.T) {
	source := healthy().source
	source.groups = map[string]lag.Positions{"finished": {t0: 20}}
	idle := source.watchPeriod()
	source.groups["reading"] = lag.Positions{t0: 15}
	if got := source.watchPeriod(); idle != quietPeriod || got.Seconds() <= 5 {
		t.Errorf("got %s without unread records, and %s with them", idle, got)
	}
}
