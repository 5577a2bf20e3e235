package simulator

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	document "weir/ops/internal/machines/maintenance"
)

// mustPlayMaintenance continues a session, or starts one, with actions that must all apply.
func mustPlayMaintenance(t *testing.T, s *session, actions string) *session {
	t.Helper()
	var err error
	if s == nil {
		s, err = play(t, strings.Fields(actions))
	} else {
		err = s.play(t, strings.Fields(actions))
	}
	if err != nil || s.misfired {
		t.Fatalf("misfired: %t; %v", s.misfired, failureOf(s, err))
	}
	return s
}

func TestMaintenance_Scenarios(t *testing.T) {
	const enabled, disabled = "[3] map[1:2 2:1]", "[] map[1:1 2:1 3:1]"
	for actions, want := range map[string]string{
		"plain:1 enable-maintenance roll":                                             enabled,
		"plain:1 enable-maintenance@1 up":                                             enabled,
		"plain:1 enable-maintenance@2 disable-maintenance":                            disabled,
		"plain:1 enable-maintenance disable-maintenance@1 ops-repair":                 enabled,
		"plain:1 enable-maintenance disable-maintenance@1 disable-maintenance":        disabled,
		"plain:1 lose:m3 wait enable-maintenance replace:m3 up":                       enabled,
		"zookeeper:1 stop:m3 wait enable-maintenance start:m3 wait up":                enabled,
		"zookeeper:1 stop:m3 wait enable-maintenance":                                 enabled,
		"plain:1 stop:m3 wait enable-maintenance disable-maintenance start:m3 repair": "[] ",
		"four:1 enable-maintenance remove up":                                         "[] map[1:",
	} {
		t.Run(actions, func(t *testing.T) {
			t.Parallel()
			s := mustPlayMaintenance(t, nil, actions)
			leaders := s.world.Leaders("orders")
			if leaders[1] == 1 && leaders[2] == 2 { // either broker may take over
				leaders[1], leaders[2] = 2, 1
			}
			if got := fmt.Sprint(s.world.InMaintenance(), leaders); !strings.HasPrefix(got, want) || s.last.message != "" {
				t.Errorf("got %s, want %s: %v", got, want, failureOf(s, nil))
			}
		})
	}
}

// maintain runs ops maintenance with JSON output, and returns its document and its error.
func maintain(t *testing.T, s *session, line string) (d document.Document, message string) {
	t.Helper()
	r := s.execute(t, func(ctx context.Context, r *run) error {
		return r.ops(ctx, strings.Fields("maintenance "+line+" -o json")...)
	}, interruption{}, nil)
	if err := r.check(); err != nil {
		t.Fatal(failureOf(s, err))
	}
	if out := r.stdout.Bytes(); len(out) > 0 && json.Unmarshal(out, &d) != nil {
		t.Fatalf("invalid JSON: %s", out)
	}
	return d, s.last.message
}

func TestMaintenance_Commands(t *testing.T) {
	t.Parallel()
	s := mustPlayMaintenance(t, nil, "plain:1")
	s.world.CreateAssigned("single", []int32{3})
	planned, _ := maintain(t, s, "enable m3 --dry-run --reason disk")
	if s.last.mutations > 0 {
		t.Errorf("a dry run made %d changes", s.last.mutations)
	}
	d, message := maintain(t, s, "enable m3 --yes --reason disk")
	if message != "" || d.Maintenance == nil || d.Maintenance.Reason != "disk" || !slices.Equal(d.Leaders, planned.Leaders) || d.Leaders[2].After != 1 ||
		!slices.Contains(d.Warnings, "broker 3 remains the leader of single-0 (no other replica exists)") {
		t.Errorf("got %+v, %q; planned %+v", d, message, planned)
	}
	if maintain(t, s, "enable m3"); s.last.mutations > 0 || s.last.message != "" {
		t.Errorf("a second run: %+v", s.last)
	}

	for _, command := range []string{"up", "balance"} {
		s.world.CreateTopic("before-"+command, 6)
		if got := mustPlayMaintenance(t, s, command).world.Leaders("before-" + command); got[3] > 0 || got[1] != 3 {
			t.Errorf("after ops %s, a new topic has the leaders %v", command, got)
		}
	}

	maintain(t, s, "enable m2 --yes")
	for line, want := range map[string]string{
		"enable m1 --yes": "all other brokers are in maintenance (m2, m3)",
		"enable m9 --yes": "m9",
		"enable m1 --yes --reason " + strings.Repeat("x", 201): "invalid --reason",
	} {
		if _, message := maintain(t, s, line); !strings.Contains(message, want) || s.last.mutations > 0 {
			t.Errorf("%s: got %+v, want %q", line, s.last, want)
		}
	}
}

func TestMaintenance_CordonBlocksBothDirections(t *testing.T) {
	t.Parallel()
	s := mustPlayMaintenance(t, nil, "four:1")
	cordon := func(change string) {
		s.execute(t, func(ctx context.Context, r *run) error {
			return r.ops(ctx, strings.Fields("config set broker 1 --yes "+change)...)
		}, interruption{}, nil)
		if s.last.mutations == 0 {
			t.Fatalf("%s: %+v", change, s.last)
		}
	}
	cordon("cordoned.log.dirs=*")
	if d, message := maintain(t, s, "enable m2 --yes"); len(d.Blocked) != 1 || d.Reordered != 1 || !strings.Contains(message, "broker 1 is cordoned") {
		t.Errorf("enable: got %+v, %q", d, message)
	}
	cordon("--unset cordoned.log.dirs")
	if d, message := maintain(t, s, "enable m2 --yes"); d.Reordered != 1 || message != "" || len(d.Maintenance.Pending) > 0 {
		t.Errorf("enable again: got %+v, %q", d, message)
	}
	cordon("cordoned.log.dirs=*")
	if _, message := maintain(t, s, "disable m2 --yes"); !strings.Contains(message, "broker 1 is cordoned") || s.last.mutations > 0 {
		t.Errorf("disable: got %+v", s.last)
	}
}

func TestMaintenance_InvariantFailsAfterKill(t *testing.T) {
	s := mustPlayMaintenance(t, nil, "plain:1 enable-maintenance@1")
	if s.world.CheckDemotions(); len(s.world.TakeViolations()) == 0 {
		t.Error("the broker leads a partition, but the invariant holds")
	}
}
