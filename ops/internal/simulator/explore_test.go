// A post-quantum key share would make each simulated TLS handshake a tenth slower.
//
//go:debug tlsmlkem=0
package simulator

import (
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"weir/ops/internal/simulator/model"
)

var (
	scenario   = flag.String("scenario", "", "the actions for TestReplay, separated by spaces")
	sample     = flag.Int("sample", 400, "TestInterruptions runs one in this many of its scenarios")
	onlySequel = flag.String("sequel", "", "TestInterruptions runs only the sequels that start with this text")
	seeds      = flag.Int("seeds", 10, "the number of scenarios of TestRandom")
	list       = flag.Bool("list-scenarios", false, "the searches print each scenario after it has run")
	firstSeed  = flag.Uint64("first-seed", 1, "the first seed of TestRandom, which also varies the sample of TestInterruptions")
)

// procedures lists the scenarios whose last command TestInterruptions interrupts.
var procedures = map[string]string{
	"restart":                 "plain heap up",
	"restart-dedicated":       "vault heap up",
	"roll":                    "secured roll",
	"roll-dedicated":          "dedicated roll",
	"upgrade":                 "plain upgrade up",
	"upgrade-4.0":             "old upgrade up",
	"finalize":                "aged upgrade up finalize",
	"expansion":               "secured add up",
	"removal":                 "plain add up remove up",
	"replacement":             "secured replace:m2 up",
	"replacement-lost":        "plain lose:m2 wait replace:m2 up",
	"replacement-controller":  "dedicated replace:m5 up",
	"rebuild":                 "secured wipe:m1 wait up",
	"rebuild-throttled":       "plain throttle up wipe:m1 wait up",
	"replacement-throttled":   "dedicated throttle up replace:m2 up",
	"voters":                  "four voters up",
	"to-dedicated":            "secured dedicated up",
	"to-colocated":            "plain colocated up",
	"to-combined":             "dedicated dedicated up",
	"enable-tls":              "plain tls up",
	"disable-tls":             "encrypted tls up",
	"enable-tls-dedicated":    "dedicated tls up",
	"enable-security":         "plain security up",
	"enable-security-split":   "aged security up",
	"close-ports":             "encrypted security up up",
	"disable-security":        "secured security up",
	"renew":                   "secured renew",
	"trust-new-ca":            "secured rotate-ca",
	"reissue":                 "secured rotate-ca reissue",
	"drop-old-ca":             "secured rotate-ca reissue drop-old-ca",
	"reissue-dedicated":       "vault rotate-ca reissue",
	"reissue-unauthenticated": "encrypted rotate-ca reissue",
	"recovery":                "secured empty-quorum:m1 wait recover",
	"recovery-lost":           "plain lose-quorum:m2 recover",
	"recovery-wiped":          "four wipe-quorum:m3 wait recover",
	"recovery-lagging":        "four stop:m1 wait empty-quorum:m1 recover",
	"recovery-dedicated":      "dedicated lose-quorum:m4 wait recover",
	"recovery-from-broker":    "vault empty-quorum:m1 wait recover",
	"recovery-reinstalled":    "dedicated wipe-quorum:m1 wait recover",
	"recovery-replaced":       "dedicated lose-controllers:m5 wait recover",
	"rebalance":               "secured add up balance",
	"drain":                   "four drain",
	"drain-and-removal":       "four remove up",
	"add-and-rebalance":       "plain add rebalance",
	"drain-lost":              "four lose:m4 wait remove up",
	"repair":                  "secured empty:m2 wait ops-repair",
	"adoption":                "plain unmanage up",
	"adoption-dedicated":      "dedicated unmanage up",

	"enable-maintenance":  "four enable-maintenance",
	"disable-maintenance": "plain enable-maintenance disable-maintenance",

	"restart-zookeeper":      "zookeeper heap up",
	"replacement-zookeeper":  "zookeeper replace:m2 up",
	"migration":              "zookeeper migrate up",
	"migration-rollback":     "zookeeper migrate up migrate up",
	"migration-finalization": "zookeeper migrate up drop-zookeeper finalize",
}

// sequels returns the actions that can follow a kill: a resume, a revert, the loss of each machine, a resume while it is
// off, a stop of two controllers, and each other procedure.
func (s *session) sequels() []string {
	all := []string{"", "stop-all"}
	all = append(all, slices.Sorted(maps.Keys(s.edits()))...)
	all = append(all, slices.DeleteFunc(slices.Sorted(maps.Keys(commands)), func(name string) bool { return name == "up" || name == "rebalance" })...)
	for _, n := range slices.Compact(slices.Sorted(slices.Values(append(s.file.machines(), s.applied.machines()...)))) {
		all = append(all, "lose:"+model.Name(n)+" wait", "wipe:"+model.Name(n)+" wait", "stop-all wipe:"+model.Name(n))
		all = append(all, fmt.Sprintf("off:%s wait up on:%[1]s wait", model.Name(n)))
	}
	if first := slices.Concat(s.applied.controllers, s.applied.brokers); s.applied.metadata == inKRaft && len(first) > 1 {
		all = append(all, fmt.Sprintf("stop:%s stop:%s", model.Name(first[0]), model.Name(first[1])))
	}
	return append(all, "replace:"+model.Name(s.file.machines()[0]))
}

// TestInterruptions kills each procedure after each of its mutations, and continues with each sequel. It also
// loses each machine at that point, while the procedure continues.
func TestInterruptions(t *testing.T) {
	found := newFindings(t)
	for _, name := range slices.Sorted(maps.Keys(procedures)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if found.enough() {
				return
			}
			actions := strings.Fields(procedures[name])
			actions[0] += fmt.Sprint(":", *firstSeed)
			for _, i := range interruptions(t, actions) {
				switch {
				case found.enough():
				case i.killed == nil:
					s, err := play(t, strings.Fields(i.actions+" repair"))
					found.add(t, s, err)
				default:
					s := i.killed.fork()
					found.add(t, s, s.play(t, strings.Fields(i.actions+" repair")))
				}
			}
		})
	}
}

// continuation is a sequel of a killed session, or else a whole scenario.
type continuation struct {
	killed  *session
	actions string
}

// interruptions runs a scenario, and returns the sampled interruptions of its last command. It takes a snapshot only if one of
// them needs it.
func interruptions(t *testing.T, actions []string) (all []continuation) {
	last := actions[len(actions)-1]
	s, err := play(t, actions[:len(actions)-1])
	sequels, machines := s.sequels(), s.file.machines()
	if s.applied.metadata != inKRaft { // see withoutStops
		sequels = slices.DeleteFunc(sequels, func(sequel string) bool { return strings.HasPrefix(sequel, "stop-all ") })
	}
	if err == nil {
		err = s.execute(t, commands[last], interruption{}, func(n int, kill func() *session) {
			point := append(slices.Clip(s.actions), fmt.Sprint(last, "@", n))
			selected := func(sequel string) bool { return strings.HasPrefix(sequel, *onlySequel) && sampled(point, sequel) }
			killed := sync.OnceValue(func() *session {
				k := kill()
				k.world.TakeViolations() // the uninterrupted run checks them against its warnings
				k.actions = point
				k.log("%s@%d", last, n)
				k.logEvents()
				return k
			})
			for _, sequel := range sequels {
				if selected(sequel) {
					all = append(all, continuation{killed(), sequel})
				}
			}
			for _, m := range machines {
				if loss := ":" + model.Name(m); selected(loss) {
					all = append(all, continuation{nil, strings.Join(point, " ") + loss})
				}
			}
		}).check()
	}
	if s.actions = append(s.actions, last); err != nil || s.last.message != "" || s.last.mutations == 0 {
		t.Fatalf("the procedure fails without an interruption: %v", failureOf(s, err))
	}
	return all
}

func sampled(actions []string, sequel string) bool {
	h := fnv.New64a()
	fmt.Fprint(h, actions, sequel)
	return rand.New(rand.NewPCG(h.Sum64(), *firstSeed)).IntN(*sample) == 0
}

// TestRandom runs seeded sequences of edits, commands and faults.
func TestRandom(t *testing.T) {
	found := newFindings(t)
	var next atomic.Uint64
	for worker := range runtime.GOMAXPROCS(0) {
		t.Run(fmt.Sprint(worker), func(t *testing.T) {
			t.Parallel()
			for n := next.Add(1); n <= uint64(*seeds) && !found.enough(); n = next.Add(1) {
				s, err := playRandom(t, *firstSeed+n-1)
				found.add(t, s, err)
			}
		})
	}
}

// modelSeeds is the number of variants of each starting cluster. Creating one costs as much as a short scenario.
const modelSeeds = 16

// randomFault matches the faults among random actions.
var randomFault = regexp.MustCompile(`@|^(lose|wipe|empty|crash|stop|off)\b`)

func playRandom(t *testing.T, seed uint64) (*session, error) {
	random := rand.New(rand.NewPCG(seed, 0))
	s, err := create(t, fmt.Sprint(pick(random, clusters), ":", seed%modelSeeds))
	if err == nil && seed/modelSeeds%2 == 1 {
		err = s.do(t, "cli")
	}
	faulted := false
	for range 1 + random.IntN(3) {
		if err != nil {
			break
		}
		for _, action := range s.withoutStops(s.randomActions(random)) {
			s.misfired = false
			if err = s.play(t, []string{action}); err != nil {
				break
			}
			faulted = faulted || !s.misfired && randomFault.MatchString(action)
		}
	}
	s.misfired = !faulted // the actions that did not apply leave a shorter scenario
	if err == nil {
		err = s.do(t, "repair")
	}
	return s, err
}

func pick[V any](random *rand.Rand, from map[string]V) string {
	return slices.Sorted(maps.Keys(from))[random.IntN(len(from))]
}

// randomActions returns up to two edits, a command that is usually interrupted, and possibly a fault.
func (s *session) randomActions(random *rand.Rand) (actions []string) {
	machines := s.file.machines()
	machine := func() string { return ":" + model.Name(machines[random.IntN(len(machines))]) }
	command := "up"
	if random.IntN(3) == 0 {
		command = pick(random, commands)
	} else {
		for range 1 + random.IntN(4)/3 {
			actions = append(actions, pick(random, s.edits()))
		}
	}
	if point := 1 + random.IntN(1+random.IntN(120)); random.IntN(5) > 0 {
		command += fmt.Sprint("@", point)
		if random.IntN(5) == 0 {
			command += machine()
		}
	}
	actions = append(actions, command)
	switch random.IntN(8) {
	case 0, 1, 2:
		actions = append(actions, pick(random, machineActions)+machine())
	case 3:
		actions = append(actions, "stop-all")
	case 4:
		actions = append(actions, "stop-all", pick(random, machineActions)+machine())
	case 5:
		if off := machine(); !s.degraded && !strings.Contains(command, ":") {
			actions = slices.Concat([]string{"off" + off, "wait"}, actions, []string{"on" + off})
		}
	}
	if random.IntN(2) == 0 {
		actions = append(actions, "wait")
	}
	return actions
}

func TestRandom_SameSeedGivesSameTrace(t *testing.T) {
	for seed := range uint64(4) {
		first, _ := playRandom(t, seed)
		second, _ := play(t, first.actions)
		for i, line := range first.trace {
			if i >= len(second.trace) || line != second.trace[i] && strings.HasPrefix(line, "    ") { // messages name any of the brokers
				t.Fatalf("the replay of %q differs at line %d:\n%s\n\n%s", first.actions, i, strings.Join(first.trace, "\n"), strings.Join(second.trace, "\n"))
			}
		}
	}
}

// TestReplay prints the trace of the scenario in the flag, or of an example.
func TestReplay(t *testing.T) {
	actions := strings.Fields(*scenario)
	if len(actions) == 0 {
		actions = strings.Fields("plain:1 heap up@5 lose:m2 repair")
	}
	s, err := play(t, actions)
	t.Log(strings.Join(s.trace, "\n"))
	if err != nil {
		t.Fatal(err)
	}
}

// findings shrinks the first failure of each kind, and reports them at the end of a test.
type findings struct {
	mu sync.Mutex
	// runs counts the scenarios whose faults applied, and misfired the others.
	runs, misfired int
	counts         map[string]int
	shortest       map[string]failure
}

func newFindings(t *testing.T) *findings {
	f, began := &findings{counts: map[string]int{}, shortest: map[string]failure{}}, time.Now()
	t.Cleanup(func() {
		t.Logf("%d scenarios, %.0f per minute, not counting %d whose faults did not apply", f.runs, float64(f.runs)/time.Since(began).Minutes(), f.misfired)
		for _, kind := range slices.Sorted(maps.Keys(f.shortest)) {
			t.Errorf("%d scenarios %v", f.counts[kind], f.shortest[kind])
		}
	})
	return f
}

// enough reports whether a search can end, because -failfast asks only for the first failure.
func (f *findings) enough() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.counts) > 0 && flag.Lookup("test.failfast").Value.String() == "true"
}

// listedScenario precedes each scenario that -list-scenarios prints.
const listedScenario = "scenario: "

func listScenario(s *session) {
	if *list {
		fmt.Println(listedScenario + strings.Join(s.actions, " "))
	}
}

func (f *findings) add(t *testing.T, s *session, err error) {
	listScenario(s)
	f.mu.Lock()
	if s.misfired {
		f.misfired++
	} else {
		f.runs++
	}
	if err == nil {
		f.mu.Unlock()
		return
	}
	found := failureOf(s, err)
	f.counts[found.kind()]++
	first := f.counts[found.kind()] == 1
	f.mu.Unlock()
	if first {
		found = found.shrink(t)
		t.Logf("found: %s", strings.Join(found.actions, " ")) // a long search may be stopped before its report
		f.mu.Lock()
		defer f.mu.Unlock()
		f.shortest[found.kind()] = found
	} else {
		t.Logf("also found: %s", strings.Join(found.actions, " ")) // the same error can have another cause
	}
}
