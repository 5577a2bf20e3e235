package simulator

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/simulator/model"
	"weir/ops/internal/up/plan"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure"
)

// numbered returns the numbers from first to last.
func numbered(first, last int) (all []int) {
	for n := first; n <= last; n++ {
		all = append(all, n)
	}
	return all
}

// span names the machines from first to last, in the order of a batch.
func span(first, last int) string {
	var names []string
	for _, n := range numbered(first, last) {
		names = append(names, model.Name(n))
	}
	return batchName(names)
}

func batchName(machines []string) string {
	return strings.Join(slices.Sorted(slices.Values(machines)), " ")
}

// inRacks returns a session with a healthy cluster in three racks. Each broker leads a partition with a replica in every rack.
func inRacks(t *testing.T, file stackFile) *session {
	t.Helper()
	size := len(file.brokers) / 3
	file.heap, file.rackSize = "256m", size
	s := &session{file: file, lastMachine: slices.Max(file.machines())}
	synctest.Test(t, func(*testing.T) { s.world = model.New(1) })
	watch(t, s, commands["up"], nil).succeeded(t)
	var assignment [][]int32
	for i := range 3 * size {
		var replicas []int32
		for follower := range 3 {
			replicas = append(replicas, int32((i/size+follower)%3*size+(i+follower*(1+i/size))%size+1))
		}
		assignment = append(assignment, replicas)
	}
	s.world.CreateAssigned("orders", assignment...)
	s.world.Wait(pause)
	return s
}

// watched is a command together with the restarts that the model saw.
type watched struct {
	*run
	// batches names the machines whose nodes were down together, in order. restarts counts by machine.
	batches  []string
	restarts map[string]int
}

// watch runs a command, and calls onRestart, if it is not nil, after each of its restarts. It fails the test if the
// command takes a partition below its minimum ISR, takes away a majority, or loses a record.
func watch(t *testing.T, s *session, c command, onRestart func(n int, m model.Mutation)) *watched {
	t.Helper()
	w, restarts := &watched{restarts: map[string]int{}}, 0
	w.run = s.execute(t, func(ctx context.Context, r *run) error {
		interrupt := r.world.OnMutation
		r.world.OnMutation = func(m model.Mutation) {
			if m.Interrupts || m.Text == "reboot" {
				w.record(m)
				if restarts++; onRestart != nil {
					onRestart(restarts, m)
				}
			}
			interrupt(m)
		}
		return c(ctx, r)
	}, interruption{}, nil)
	for _, v := range s.world.TakeViolations() {
		t.Fatal(failureOf(s, v))
	}
	return w
}

func (w *watched) record(m model.Mutation) {
	w.restarts[m.Machine]++
	if down := m.Starting(); len(down) > 1 && len(w.batches) > 0 {
		w.batches[len(w.batches)-1] = batchName(down)
	} else {
		w.batches = append(w.batches, m.Machine)
	}
}

func (w *watched) succeeded(t *testing.T) *watched {
	t.Helper()
	if w.last.message != "" {
		t.Fatal(w.last.message)
	}
	if err := w.checkHealth(); err != nil {
		t.Fatal(err)
	}
	return w
}

// plannedOrder returns the restart order of the brokers in the plan of an update.
func (w *watched) plannedOrder() []rollout.Turn {
	i := slices.IndexFunc(w.previewed.Resources, func(r plan.Resource) bool { return r.Type == "Kafka" })
	return w.previewed.Resources[i].Order.OneByOne
}

func batchesOf(order []rollout.Turn) (names []string) {
	for _, b := range rollout.Batches(order) {
		names = append(names, batchName(b.Machines()))
	}
	return names
}

func wantBatches(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s batches:\n%s\nwant:\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// rollRuns runs ops roll with some flags, and keeps its last plan.
type rollRuns struct {
	flags   string
	planned []string
}

func (c *rollRuns) run(ctx context.Context, r *run) error {
	var plan struct {
		Parts []struct{ Order []rollout.Turn }
	}
	err := r.ops(ctx, strings.Fields("roll --dry-run -o json "+c.flags)...)
	if err = cmp.Or(err, json.Unmarshal(r.stdout.Bytes(), &plan)); err != nil {
		return err
	}
	c.planned = nil
	for _, part := range plan.Parts {
		c.planned = append(c.planned, batchesOf(part.Order)...)
	}
	return r.ops(ctx, strings.Fields("roll --yes "+c.flags)...)
}

// wantEachRestartedOnce checks that the runs together restarted this many machines, and none of them twice.
func wantEachRestartedOnce(t *testing.T, machines int, runs ...*watched) {
	t.Helper()
	total := map[string]int{}
	for _, w := range runs {
		for machine, n := range w.restarts {
			total[machine] += n
		}
	}
	if len(total) != machines || slices.Max(slices.Collect(maps.Values(total))) > 1 {
		t.Errorf("restarts are %v, want one on each of %d machines", total, machines)
	}
}

// killedAfter runs a command, and kills it after its nth restart.
func killedAfter(t *testing.T, s *session, c command, n int) *watched {
	t.Helper()
	var kill context.CancelFunc
	var killed *session
	var running *run
	w := watch(t, s, func(ctx context.Context, r *run) error {
		ctx, kill = context.WithCancel(ctx)
		defer kill()
		running = r
		return c(ctx, r)
	}, func(restarts int, m model.Mutation) {
		if restarts == n {
			killed = running.snapshot(m)
			killed.begun = s.file
			m.Sever()
			kill()
		}
	})
	if killed == nil {
		t.Fatalf("the command restarted only %v", w.batches)
	}
	*s = *killed
	return w
}

func TestBatches_SixtyBrokersInThreeRacks(t *testing.T) {
	base := inRacks(t, stackFile{version: "4.3.2", brokers: numbered(1, 60), controllers: numbered(61, 63), maxConcurrentRestarts: 20})
	racks := []string{span(1, 20), span(21, 40), span(41, 60)}

	t.Run("up resumes after a kill inside a batch", func(t *testing.T) {
		s := base.fork()
		edits["heap"](s)
		killed := killedAfter(t, s, commands["up"], 27)
		wantBatches(t, "planned", batchesOf(killed.plannedOrder()), racks...)
		resumed := watch(t, s, commands["up"], nil).succeeded(t)
		wantEachRestartedOnce(t, 60, killed, resumed)
		if killed.batches[0] != racks[0] || len(resumed.batches) != 2 || resumed.batches[1] != racks[2] {
			t.Errorf("the runs had the batches %q and %q, want the racks in turn", killed.batches, resumed.batches)
		}
	})
	t.Run("roll resumes after a kill inside a batch", func(t *testing.T) {
		s, c := base.fork(), &rollRuns{}
		killed := killedAfter(t, s, c.run, 45)
		wantBatches(t, "planned", c.planned, racks...)
		resumed := watch(t, s, c.run, nil).succeeded(t)
		wantEachRestartedOnce(t, 60, killed, resumed)
		wantBatches(t, "resumed", resumed.batches, c.planned...)
	})
	t.Run("topics ignore the racks or appear after the plan", func(t *testing.T) {
		s, c := base.fork(), &rollRuns{}
		s.world.CreateAssigned("__consumer_offsets", []int32{1, 2, 3})
		w := watch(t, s, c.run, func(n int, m model.Mutation) {
			if n == 20 {
				m.CreateAssigned("late", []int32{21, 40, 41})
			}
		}).succeeded(t)
		rest := batchName(strings.Fields("m1 " + span(4, 20)))
		wantBatches(t, "planned", c.planned, rest, "m2", "m3", racks[1], racks[2])
		wantBatches(t, "actual", w.batches, rest, "m2", "m3", span(21, 39), "m40", racks[2])
	})
	t.Run("a machine is lost inside a batch", func(t *testing.T) {
		s := base.fork()
		w := watch(t, s, (&rollRuns{}).run, func(n int, m model.Mutation) {
			if n == 20 {
				m.Lose("m7")
			}
		})
		wantBatches(t, "actual", w.batches, racks[0])
		for _, want := range []string{"machine m7: wait until it is back", "but not checked: m8, m9; stopped with changes still pending on m21,"} {
			if !strings.Contains(w.last.message, want) {
				t.Errorf("got %q, want it to contain %q", w.last.message, want)
			}
		}
	})
}

// nineBrokers holds small clusters that allow a whole rack to restart.
var nineBrokers = map[string]stackFile{
	"combined":  {version: "4.3.2", brokers: numbered(1, 9), voters: []int{1, 2, 4}, maxConcurrentRestarts: 3},
	"colocated": {version: "4.3.2", brokers: numbered(1, 9), controllers: []int{1, 2, 4}, maxConcurrentRestarts: 3},
	"zookeeper": {version: migrationVersion, brokers: numbered(1, 9), metadata: inZooKeeper, maxConcurrentRestarts: 3},
}

// wantUnbatched checks that some machines restarted together, but none of the given ones.
func wantUnbatched(t *testing.T, batches []string, machines ...string) {
	t.Helper()
	together := slices.DeleteFunc(slices.Clone(batches), func(b string) bool { return !strings.Contains(b, " ") })
	if all := strings.Fields(strings.Join(together, " ")); len(all) == 0 || slices.ContainsFunc(machines, func(m string) bool { return slices.Contains(all, m) }) {
		t.Errorf("the batches are %q, want some with several machines, and %v individually", batches, machines)
	}
}

func TestBatches_QuorumMembersRestartIndividually(t *testing.T) {
	for name, file := range nineBrokers {
		t.Run(name, func(t *testing.T) {
			s, voters, members := inRacks(t, file), []string{"m1", "m2", "m4"}, []string{"m1", "m2", "m4"}
			if file.metadata == inZooKeeper {
				voters, members = nil, []string{"m1", "m2", "m3"}
			}
			edits["heap"](s)
			wantUnbatched(t, watch(t, s, commands["up"], nil).succeeded(t).batches, voters...)
			wantUnbatched(t, watch(t, s, rollingRestart, nil).succeeded(t).batches, voters...)
			reboot := watch(t, s, (&rollRuns{flags: "--reboot"}).run, nil).succeeded(t)
			wantUnbatched(t, reboot.batches, members...)
			wantEachRestartedOnce(t, 9, reboot)
		})
	}
}

func TestBatches_ChangingTheLimitRestartsNothing(t *testing.T) {
	s := inRacks(t, stackFile{version: "4.3.2", brokers: numbered(1, 9), controllers: []int{10}})
	for _, c := range []struct{ limit, batches int }{{0, 9}, {3, 3}, {2, 6}, {1, 9}} {
		s.file.maxConcurrentRestarts = c.limit
		if w := watch(t, s, commands["up"], nil).succeeded(t); w.last.mutations > 0 {
			t.Errorf("setting the limit to %d made %d changes", c.limit, w.last.mutations)
		}
		if w := watch(t, s.fork(), (&rollRuns{}).run, nil).succeeded(t); len(w.batches) != c.batches {
			t.Errorf("limit %d: got %q, want %d batches", c.limit, w.batches, c.batches)
		}
	}
}

// The gates of a batch wait for a crashed broker. During that wait, a topic appears on two brokers of that batch.
func TestBatches_AssignmentChangesWhileTheGateWaits(t *testing.T) {
	s := inRacks(t, stackFile{version: "4.3.2", brokers: numbered(1, 9), controllers: []int{10}, maxConcurrentRestarts: 3})
	c := &rollRuns{}
	s.world.Crash("m9")
	c.flags = "--only m1,m2,m3"
	w := watch(t, s, func(ctx context.Context, r *run) error {
		go func() {
			time.Sleep(2 * time.Second / model.Speedup)
			r.world.CreateAssigned("late", []int32{1, 3, 4})
		}()
		return c.run(ctx, r)
	}, nil).succeeded(t)
	wantBatches(t, "planned", c.planned, "m1 m2 m3")
	wantBatches(t, "actual", w.batches, "m1 m2", "m3")
}

func TestBatches_Procedures(t *testing.T) {
	for _, c := range []struct {
		cluster, actions string
		batches          bool
	}{
		{"combined", "security up", true},
		{"colocated", "upgrade up", true},
		{"combined", "dedicated up", false},
		{"zookeeper", "migrate up", false},
	} {
		t.Run(fmt.Sprint(c.cluster, " ", c.actions), func(t *testing.T) {
			s := inRacks(t, nineBrokers[c.cluster])
			edit, name, _ := strings.Cut(c.actions, " ")
			edits[edit](s)
			most := 0
			w := watch(t, s, commands[name], func(_ int, m model.Mutation) { most = max(most, len(m.Starting())) }).succeeded(t)
			if err := w.check(); err != nil {
				t.Error(failureOf(s, err))
			}
			if planned := len(batchesOf(w.plannedOrder())) < len(w.plannedOrder()); planned != c.batches || most > 1 != c.batches {
				t.Errorf("planned %q, and up to %d nodes were down; want batches to be %t", batchesOf(w.plannedOrder()), most, c.batches)
			}
		})
	}
}

func TestRoll_IsUnfinishedUntilUpdateHasRestartedEveryBroker(t *testing.T) {
	s := inRacks(t, stackFile{version: "4.3.2", brokers: numbered(1, 3), controllers: []int{10}})
	wantResume := func(when, want string) {
		t.Helper()
		watch(t, s, func(ctx context.Context, r *run) error {
			session, err := r.app().Session(ctx)
			if err != nil {
				return err
			}
			defer session.Close()
			got := ""
			for _, u := range r.app().Unfinished(ctx, session).Unfinished {
				if u.Kind == procedure.RollingRestart {
					got = strings.Split(u.Next, "`")[1]
				}
			}
			if got != want {
				t.Errorf("%s: got the command %q, want %q", when, got, want)
			}
			return nil
		}, nil).succeeded(t)
	}
	killedAfter(t, s, (&rollRuns{}).run, 1)
	watch(t, s, commands["up"], nil).succeeded(t)
	wantResume("after an update without restarts", "ops roll")
	edits["heap"](s)
	watch(t, s, commands["up"], nil).succeeded(t)
	wantResume("after an update with restarts", "")
}
