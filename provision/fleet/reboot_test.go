package fleet

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

const firstBoot = "790dc28f-4fd3-4709-b307-0eac4f6d9369-15"

func TestRestart_RebootsSequentially(t *testing.T) {
	for _, c := range []struct {
		name string
		// rebooted is a machine that has already rebooted since the rolling restart began. stuck is a machine
		// that does not come back.
		rebooted, stuck string
		gates, steps    string
		a, b            string // scripts that each machine is expected to receive
		wantErr         string
	}{
		{"relocks each machine before the next", "", "", "before b, before b, after b, before a, before a, after a, healthy", "b a",
			"lock reboot boot lock", "lock reboot boot lock", ""},
		{"skips a machine that has already rebooted", "b", "", "before b, before b, after b, before a, before a, after a, healthy", "a",
			"lock reboot boot lock", "lock left boot", ""},
		{"stops if a machine does not come back", "", "b", "before b, before b", "",
			"lock", "lock reboot", "machine b did not come back after the reboot: timed out after 1s: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := startFake(t, "a"), startFake(t, "b")
				f, targets := fleetOf(t, a, b)
				since := map[string]string{}
				for name, m := range map[string]*fakeMachine{"a": a, "b": b} {
					since[name], m.boot, m.stuck = firstBoot, firstBoot, name == c.stuck
					if name == c.rebooted {
						m.boot = "790dc28f-4fd3-4709-b307-0eac4f6d9369-99"
					}
				}
				var gates, steps []string
				err := f.Restart(t.Context(), hostsOf(targets), Restart{
					Pending: []string{"a", "b"}, Guard: backwards{calls: &gates}, Timeout: timeoutWith(c.stuck),
					Reboots: &Reboots{Since: since, Start: func(context.Context, string) error { return nil }},
					Step:    func(e machine.Event) { steps = append(steps, e.Machine) },
				})
				if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, want %q", err, c.wantErr)
				}
				if got := strings.Join(gates, ", "); got != c.gates {
					t.Errorf("gates %q, want %q", got, c.gates)
				}
				if got := strings.Join(steps, " "); got != c.steps {
					t.Errorf("rebooted %q, want %q", got, c.steps)
				}
				if a.requests() != c.a || b.requests() != c.b {
					t.Errorf("a was asked %q, want %q; b %q, want %q", a.requests(), c.a, b.requests(), c.b)
				}
			})
		})
	}
}

// together is a guard that puts all machines into one batch.
type together struct{ backwards }

func (together) Order(_ context.Context, pending []string) (turns []rollout.Turn, _ error) {
	for _, name := range pending {
		turns = append(turns, rollout.Turn{Machine: name, Batch: 1})
	}
	return turns, nil
}

func TestRestart_RelocksEachMachineOfBatchOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startFake(t, "a"), startFake(t, "b")
		a.boot, b.boot = firstBoot, firstBoot
		f, targets := fleetOf(t, a, b)
		var gates []string
		err := f.Restart(t.Context(), hostsOf(targets), Restart{
			Pending: []string{"a", "b"}, Guard: together{backwards{calls: &gates}}, Canary: &client{calls: &gates, lost: "neither"}, Timeout: time.Minute,
			Reboots: &Reboots{Since: map[string]string{"a": firstBoot, "b": firstBoot}, Start: func(context.Context, string) error { return nil }},
		})
		if want := "lock reboot boot lock"; err != nil || a.requests() != want || b.requests() != want {
			t.Errorf("got %v and the scripts %q and %q, want %q", err, a.requests(), b.requests(), want)
		}
		if got, want := strings.Join(gates, ", "), "before a, before b, begin, before a, before b, after a, after b, use, healthy, use"; got != want {
			t.Errorf("gates %q, want %q", got, want)
		}
	})
}

// timeoutWith returns a short timeout if a machine is stuck, and a long one otherwise.
func timeoutWith(stuck string) time.Duration {
	if stuck != "" {
		return time.Second
	}
	return time.Minute
}
