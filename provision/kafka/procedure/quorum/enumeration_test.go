package quorum

import (
	"errors"
	"flag"
	"fmt"
	"iter"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"testing"
)

var maxEvents = flag.Int("events", 3, "the number of faults and edits after which TestEnumeration adds no more")

// changes lists the pairs of declarations, each of which is explored in both directions. Machines with the same letters in both
// must be adjacent. A pair of equal ones covers repairs and replacements.
var changes = []change{
	{"v", "v"}, {"vv", "vv"}, {"vvv", "vvv"}, {"vvvb", "vvvb"}, {"vvvvv", "vvvvv"}, {"bc", "bc"}, {"bccc", "bccc"}, {"xxx", "xxx"}, {"bccccc", "bccccc"},
	// Machines are added or removed.
	{"v-", "vv"}, {"v--", "vvv"}, {"vvv-", "vvvv"}, {"vvv--", "vvvvv"}, {"vvv-b", "vvvvb"},
	{"bc-", "b-c"}, {"bc--", "bccc"}, {"bccc-", "bcc-c"}, {"bccc--", "bccccc"}, {"bccc---", "b---ccc"},
	// Brokers get or lose the controller role.
	{"vb", "bv"}, {"vbb", "vvv"}, {"vvvb", "vvbv"}, {"vvvbb", "vvvvv"},
	// The cluster moves between combined mode and dedicated controllers.
	{"v", "x"}, {"v-", "bc"}, {"vvb", "xbb"}, {"vv", "xx"}, {"vvv", "xxx"}, {"vvv-", "bbbc"}, {"vvb-", "bbbc"}, {"vvv---", "bbbccc"}, {"vvv-", "xxbc"},
}

// events yields the states after each fault or edit. An edit takes effect in the next run, and a fault also in the current one.
func (c change) events(w world) iter.Seq2[string, world] {
	return func(yield func(string, world) bool) {
		emit := func(name string, event func(*world)) {
			next := w
			event(&next)
			if next.settle(); next != w {
				yield(name, next)
			}
		}
		if c.from != c.to {
			emit(edit, func(w *world) { w.reverted = !w.reverted })
		}
		for i := range c.slots() {
			emit("a node stops", func(w *world) { w.stop(i) })
			emit("a node loses its disk", func(w *world) { w.loseDisk(i) })
			emit("a node returns", func(w *world) { w.start(i) })
			if !isBroker(i) {
				continue
			}
			emit("a machine returns", func(w *world) {
				if w.processes[i].has(off) {
					w.powerOn(i / 2)
				}
			})
			emit("a machine vanishes", func(w *world) {
				for _, p := range []slot{i, i + 1} {
					w.stop(p)
					w.processes[p].facts |= off
				}
			})
			if c.from == c.to && w.count(replaced) == 0 && w.voters() > 1 && w.processes[i].has(running) {
				emit(edit, func(w *world) { w.processes[i].facts |= replaced })
			}
		}
	}
}

const edit = "the declaration is edited"

// visit records how a state was first reached.
type visit struct {
	world
	parent int32
	cause  string
}

// exploration is a breadth-first search by the number of events.
type exploration struct {
	change
	visits []visit
	index  map[world]int32
	// tasks counts the states by their next task.
	tasks map[string]int
}

// add records a state, and follows the run from there to its end, or to a state that is known to have one.
func (e *exploration) add(w world, parent int32, cause string) error {
	for first := int32(len(e.visits)); ; {
		w = e.canonical(w)
		at, known := e.index[w]
		if last := int32(len(e.visits)) - 1; known && at >= first {
			return e.failure(last, errors.New("the run does not converge"))
		} else if known {
			return nil
		}
		at = int32(len(e.visits))
		e.index[w], e.visits = at, append(e.visits, visit{world: w, parent: parent, cause: cause})
		t := e.choose(&w)
		if e.tasks[t.name]++; t.do == nil {
			return nil
		}
		err := t.do(&w)
		if stranded, is := errors.AsType[strandedError](err); is {
			t.name, err = stopStranded, w.interrupt(stranded.broker)
			e.tasks[t.name]++
		}
		if err != nil {
			return e.failure(at, fmt.Errorf("%s: %w", t.name, err))
		}
		w.settle()
		parent, cause = at, t.name
	}
}

// expand adds the states after one more event. After a fault, the run is either killed or continues with its task.
func (e *exploration) expand(at int32) (err error) {
	w := e.visits[at].world
	t := e.choose(&w)
	for name, next := range e.events(w) {
		if err == nil {
			err = e.add(next, at, name)
		}
		if err != nil || name == edit || t.do == nil {
			continue
		}
		if violation := t.do(&next); violation == nil {
			next.settle()
			err = e.add(next, at, name+", and then: "+t.name)
		} else if !errors.Is(violation, errBlocked) {
			err = e.failure(at, fmt.Errorf("%s, and then: %s: %w", name, t.name, violation))
		}
	}
	return err
}

// failure describes the path to a state. Symmetric machines may trade places along it.
func (e *exploration) failure(at int32, err error) error {
	var path []string
	for i := at; i >= 0; i = e.visits[i].parent {
		path = append(path, e.visits[i].cause)
	}
	slices.Reverse(path)
	return fmt.Errorf("%w\n  after: %s\n  in: %s", err, strings.Join(path, "; "), e.visits[at].world)
}

// explore checks all states that are reachable with the given number of events.
func explore(c change, events int) (*exploration, error) {
	e := &exploration{change: c, index: map[world]int32{}, tasks: map[string]int{}}
	err := e.add(c.initial(), -1, "start")
	for begin, n := 0, 1; n <= events && err == nil; n++ {
		end := len(e.visits)
		for ; begin < end && err == nil; begin++ {
			err = e.expand(int32(begin))
		}
		if n == 1 && err == nil && bits.OnesCount8(c.from.controllers()) > 1 && e.tasks[redeclare]+e.tasks[stopStranded] > 0 {
			err = fmt.Errorf("one event needs the operator's help: %v", e.tasks)
		}
	}
	return e, err
}

// From every state, no step takes the majority or lets a second quorum form, and the steps and remedies reach the declaration
// unless the metadata is lost.
func TestEnumeration(t *testing.T) {
	tasks, states := map[string]int{}, 0
	for _, pair := range changes {
		for _, c := range slices.Compact([]change{pair, {pair.to, pair.from}}) {
			t.Run(string(c.from+" to "+c.to), func(t *testing.T) {
				e, err := explore(c, *maxEvents)
				for name, n := range e.tasks {
					tasks[name] += n
				}
				if states += len(e.visits); err != nil {
					t.Error(err)
				}
			})
		}
	}
	t.Logf("%d states with at most %d events", states, *maxEvents)
	for _, name := range slices.Sorted(maps.Keys(tasks)) {
		t.Logf("%7d %s", tasks[name], name)
	}
}
