package popularity

import (
	"errors"
	"strings"
	"testing"

	"weir/jobs/behavior"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// cleanRestart returns the facts of a state that has published everything.
func cleanRestart() startFacts {
	marker := snapshot.Marker{State: "5", Topic: "t", TopicID: "t1", NextOffset: 9, Grammar: behavior.Grammar}
	marker.Total.N = 9
	return startFacts{
		input:     kafkaclient.Topic{Name: "t", ID: "t1", Partitions: []int32{0}},
		snapshots: kafkaclient.Topic{Name: "s", ID: "s1"},
		markers:   snapshotlog.Markers{0: marker},
		found:     true,
		identity:  store.Identity{Format: store.Format, State: "5", Topic: "t", TopicID: "t1", SnapshotTopicID: "s1"},
		positions: map[int32]store.Position{0: {Next: 9, Announced: true}},
		mirrored:  map[int32]int64{0: 9},
	}
}

// startDeviations holds the ways in which a start can differ from cleanRestart.
var startDeviations = map[string]func(*startFacts, *snapshot.Marker){
	"no-state":      func(s *startFacts, _ *snapshot.Marker) { s.found = false },
	"no-markers":    func(s *startFacts, _ *snapshot.Marker) { s.markers = snapshotlog.Markers{} },
	"unreadable":    func(s *startFacts, _ *snapshot.Marker) { s.markers = nil },
	"rebuild":       func(s *startFacts, _ *snapshot.Marker) { s.settings.Rebuild = true },
	"take-over":     func(s *startFacts, _ *snapshot.Marker) { s.settings.TakeOver = true },
	"keep-totals":   func(s *startFacts, _ *snapshot.Marker) { s.settings.KeepTotals = true },
	"fenced":        func(s *startFacts, _ *snapshot.Marker) { s.identity.Fenced = true },
	"other-format":  func(s *startFacts, _ *snapshot.Marker) { s.identity.Format++ },
	"other-topic":   func(s *startFacts, _ *snapshot.Marker) { s.identity.Topic = "u" },
	"new-input":     func(s *startFacts, _ *snapshot.Marker) { s.input.ID = "t2" },
	"new-snapshots": func(s *startFacts, _ *snapshot.Marker) { s.snapshots.ID = "s2" },
	"more-counted":  func(s *startFacts, _ *snapshot.Marker) { s.positions[1] = store.Position{} },
	"truncated":     func(s *startFacts, _ *snapshot.Marker) { s.positions[0] = store.Position{Next: 9, RewoundUnder: "5"} },
	"group-ahead":   func(s *startFacts, _ *snapshot.Marker) { s.mirrored[0] = 12 },
	"group-behind":  func(s *startFacts, _ *snapshot.Marker) { s.mirrored[0] = 7 },
	"expired":       func(s *startFacts, _ *snapshot.Marker) { s.cannotRecount = true },
	"marker-ahead":  func(_ *startFacts, m *snapshot.Marker) { m.NextOffset = 12 },
	"newer-state":   func(_ *startFacts, m *snapshot.Marker) { m.State = "6" },
	"older-state":   func(_ *startFacts, m *snapshot.Marker) { m.State = "4" },
	"new-writer":    func(_ *startFacts, m *snapshot.Marker) { m.Writer = "7" },
	"old-version":   func(_ *startFacts, m *snapshot.Marker) { m.Grammar = 0 },
	"counted-new":   func(_ *startFacts, m *snapshot.Marker) { m.TopicID = "t2" },
}

func TestPlanStart(t *testing.T) {
	for _, c := range []struct {
		deviations                      string
		action                          startAction
		refusal                         string
		awaits, catchesUp, needsMarkers bool
	}{
		{deviations: "", action: actionContinue},
		{deviations: "unreadable", action: actionContinue},
		{deviations: "group-behind", action: actionContinue},
		{deviations: "new-snapshots no-markers", action: actionRepublish},
		{deviations: "keep-totals", action: actionRepublish},
		{deviations: "truncated", action: actionAfterTruncation},
		{deviations: "truncated unreadable", action: actionAfterTruncation, needsMarkers: true},
		{deviations: "group-ahead", action: actionAfterRestore},
		{deviations: "group-ahead unreadable", action: actionAfterRestore, needsMarkers: true},
		{deviations: "marker-ahead", action: actionAfterRestore, catchesUp: true},
		{deviations: "marker-ahead expired", action: actionResume},
		{deviations: "older-state marker-ahead", action: actionAfterRestore, awaits: true},

		{deviations: "newer-state", action: actionFence, refusal: "is fenced"},
		{deviations: "new-writer", action: actionFence, refusal: "is fenced"},
		{deviations: "fenced group-ahead unreadable", action: actionRefuse, refusal: "is fenced"},
		{deviations: "fenced take-over", action: actionAfterRestore, awaits: true},
		{deviations: "newer-state marker-ahead keep-totals", action: actionAfterRestore, awaits: true, catchesUp: true},
		{deviations: "newer-state marker-ahead expired take-over", action: actionResume, awaits: true},

		{deviations: "other-format", action: actionRefuse, refusal: "unsupported state format"},
		{deviations: "other-topic newer-state take-over", action: actionRefuse, refusal: "topic u, not t"},
		{deviations: "new-input", action: actionRefuse, refusal: "a deleted topic"},
		{deviations: "more-counted", action: actionRefuse, refusal: "partition 1"},
		{deviations: "new-input counted-new newer-state take-over", action: actionResume, awaits: true},

		{deviations: "no-state no-markers", action: actionBegin},
		{deviations: "no-state rebuild", action: actionBegin},
		{deviations: "no-state", action: actionResume},
		{deviations: "no-state old-version", action: actionResume, awaits: true},
		{deviations: "no-state new-input", action: actionRefuse, refusal: "a deleted topic"},
	} {
		t.Run(c.deviations, func(t *testing.T) {
			s := cleanRestart()
			marker := s.markers[0]
			for name := range strings.FieldsSeq(c.deviations) {
				startDeviations[name](&s, &marker)
			}
			if len(s.markers) > 0 {
				s.markers[0] = marker
			}
			got := planStart(s)
			if got.action != c.action || got.awaitOtherWriter != c.awaits || (len(got.publishFrom) > 0) != c.catchesUp {
				t.Errorf("got %+v, want %+v", got, c)
			}
			refusal, refused := errors.AsType[*RefusalError](got.refusal)
			if refused != (c.refusal != "") || (refused && !strings.Contains(refusal.Reason, c.refusal)) {
				t.Errorf("got the refusal %v, want %q", got.refusal, c.refusal)
			}
			if s.needsMarkers() != c.needsMarkers {
				t.Errorf("got needsMarkers %t, want %t", s.needsMarkers(), c.needsMarkers)
			}
		})
	}
}
