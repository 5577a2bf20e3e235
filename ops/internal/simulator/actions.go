package simulator

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/simulator/model"
)

// An action is one word of a scenario:
//
//	secured:7   the first word: a cluster from clusters, and the seed of the model
//	tls         an edit from edits
//	up          a command from commands; up@12 kills it after its 12th mutation, and up@12:m2 loses m2 at that point
//	lose:m2     a fault or edit of one machine from machineActions, or a fault from quorumLosses
//	off:m2      a machine is unreachable and keeps its disks, until on:m2
//	cut:m2      a [model.Fault] until the next command has ended; cut@12:m2 begins after that command's 12th mutation
//	throttle    the stack file declares kafka.rebuildThrottle
//	wait        time passes
//	stop-all    an administrator stops all nodes; start-all starts the enabled nodes
//	unmanage    the nodes were installed without weir, and the stack file adopts them; start-original:m2 starts one
//	elect       the operator runs ops topic elect --unclean
//	repair      the operator follows the hints
//
// hazards.go describes further words.

// versions lists the Kafka versions, each of which can be upgraded to the next.
var versions = []string{"4.0.2", "4.1.2", "4.3.2", "4.4.0"}

// clusters holds the stack files that scenarios start from. The cluster "aged" also has [model.World.AddLeftovers].
var clusters = map[string]stackFile{
	"plain":     {version: "4.3.2", brokers: []int{1, 2, 3}},
	"old":       {version: "4.0.2", brokers: []int{1, 2, 3}},
	"encrypted": {version: "4.4.0", brokers: []int{1, 2, 3}, tls: true},
	"secured":   {version: "4.3.2", brokers: []int{1, 2, 3}, tls: true, security: true},
	"four":      {version: "4.4.0", brokers: []int{1, 2, 3, 4}, voters: []int{1, 2, 3}},
	"dedicated": {version: "4.3.2", brokers: []int{1, 2, 3}, controllers: []int{4, 5, 6}},
	"aged":      {version: "4.3.2", brokers: []int{1, 2, 3}, controllers: []int{4, 5, 6}},
	"vault":     {version: "4.4.0", brokers: []int{1, 2, 3}, controllers: []int{4, 5, 6}, tls: true, security: true},
	"old-vault": {version: "4.0.2", brokers: []int{1, 2, 3}, controllers: []int{4, 5, 6}, tls: true, security: true},
	"zookeeper": {version: migrationVersion, brokers: []int{1, 2, 3}, metadata: inZooKeeper},
}

var commands = map[string]command{
	"up":          update("up --no-verify"),
	"finalize":    update("up --no-verify --yes-finalize"),
	"rebalance":   update("up --no-verify --yes-rebalance"),
	"renew":       update("certificate --renew --yes"),
	"rotate-ca":   update("certificate --rotate-ca --yes"),
	"reissue":     update("certificate --reissue --yes"),
	"drop-old-ca": update("certificate --drop-old-ca --yes"),
	"ops-repair":  update("repair --no-verify --yes"),
	"roll":        rollingRestart,
	"recover":     recoverQuorum,
	"balance":     balance,
	"drain":       drain,

	"enable-maintenance":  maintenance("enable"),
	"disable-maintenance": maintenance("disable"),
}

// edits change the stack file. Most of them undo themselves when they are repeated.
var edits = map[string]func(*session){
	"heap":     func(s *session) { s.file.heap = map[string]string{"256m": "384m", "384m": "256m"}[s.file.heap] },
	"tls":      func(s *session) { s.file.tls = !s.file.tls || s.file.security },
	"security": func(s *session) { s.file.tls, s.file.security = true, !s.file.security },
	"upgrade": func(s *session) {
		s.file.version = versions[min(slices.Index(versions, s.file.version)+1, len(versions)-1)]
	},
	"dedicated": func(s *session) {
		s.toggleControllers(func() []int { return []int{s.newMachine(), s.newMachine(), s.newMachine()} })
	},
	"colocated": func(s *session) { s.toggleControllers(func() []int { return s.file.brokers[:3] }) },
	"voters": func(s *session) {
		if brokers := s.file.brokers; len(brokers) > 3 && slices.Contains(s.file.voters, brokers[0]) {
			s.file.voters = brokers[1:4]
		} else if len(brokers) > 3 {
			s.file.voters = brokers[:3]
		}
	},
	"add": func(s *session) { s.file.brokers = append(slices.Clip(s.file.brokers), s.newMachine()) },
	// remove drops the last broker, if three remain and it is not a declared voter.
	"remove": func(s *session) {
		if last := len(s.file.brokers) - 1; last >= 3 && !slices.Contains(slices.Concat(s.file.voters, s.file.controllers), s.file.brokers[last]) {
			s.file.brokers = s.file.brokers[:last]
		}
	},
	"migrate":        toggleMigration,
	"drop-zookeeper": func(s *session) { s.file.metadata = inKRaft },
	"revert":         func(s *session) { s.revert(func(f *stackFile) { *f = s.applied }) },
}

func (s *session) toggleControllers(machines func() []int) {
	if len(s.file.controllers) > 0 {
		s.file.controllers = nil
	} else {
		s.file.controllers = machines()
	}
}

// revert restores keys of the stack file. It keeps the replacements of machines, which have their own hints.
func (s *session) revert(restore func(*stackFile)) {
	successors := s.file.successors
	restore(&s.file)
	s.file.successors = successors
}

func (s *session) newMachine() int {
	s.lastMachine++
	return s.lastMachine
}

// machineActions holds the faults and edits of one machine.
var machineActions = map[string]func(*session, int){
	"lose": func(s *session, m int) {
		s.world.Lose(model.Name(m))
		s.lost, s.degraded = append(s.lost, m), true
	},
	"wipe": func(s *session, m int) {
		s.world.Wipe(model.Name(m))
		s.degraded = true
	},
	"empty": func(s *session, m int) {
		s.world.Empty(model.Name(m))
		s.degraded = true
	},
	"crash":   func(s *session, m int) { s.world.Crash(model.Name(m)) },
	"stop":    func(s *session, m int) { s.world.Stop(model.Name(m)) },
	"start":   func(s *session, m int) { s.world.Start(model.Name(m)) },
	"replace": func(s *session, m int) { s.file = s.file.withSuccessor(m, s.newMachine()) },
}

// pause is how long the action "wait" takes. It is enough for a node to restart, or to be fenced.
const pause = time.Minute / model.Speedup

// errInapplicable rejects an action that would be beyond weir's promise, such as the loss of a second machine.
var errInapplicable = errors.New("the action does not apply")

// created caches the sessions that create returns, by action.
var created sync.Map

// create starts a session with a healthy cluster.
func create(t *testing.T, action string) (*session, error) {
	if s, known := created.Load(action); known {
		return s.(*session).fork(), nil
	}
	name, number, _ := strings.Cut(action, ":")
	seed, _ := strconv.ParseUint(number, 10, 64)
	file, known := clusters[name]
	if !known {
		file, known = otherClusters[name]
	}
	if !known {
		return &session{}, fmt.Errorf("unknown cluster %q", name)
	}
	file.heap = "256m"
	s := &session{file: file, lastMachine: max(4, slices.Max(file.machines()))}
	synctest.Test(t, func(*testing.T) { s.world = model.New(seed) })
	if err := s.do(t, "up"); err != nil || !s.last.succeeded {
		return s, errors.Join(errors.New("cannot create the cluster"), err)
	}
	s.world.CreateTopic("orders", len(file.brokers))
	if name == "aged" {
		s.world.AddLeftovers(file.version)
	}
	s.world.Wait(pause)
	s.world.TakeEvents()
	s.actions, s.trace = []string{action}, []string{action + ": " + file.String()}
	created.Store(action, s.fork())
	return s, nil
}

// do performs an action, and returns the first invariant that it violates.
func (s *session) do(t *testing.T, action string) error {
	if known, err := s.doHazard(t, action); known {
		return err
	}
	name, machine, err := parseMachine(action)
	name, point, _ := strings.Cut(name, "@")
	after, _ := strconv.Atoi(point)
	destroys := name == "lose" || name == "wipe" || name == "empty" || quorumLosses[name] != nil || after > 0
	switch {
	case err != nil:
		return err
	case isFault(name, machine):
		return s.inject(action, model.Fault(name), machine, after)
	case machine != 0 && (slices.Contains(s.lost, machine) && name != "replace" || destroys && s.degraded):
		return errInapplicable
	case machine != 0 && (destroys || name == "replace") && s.replacesMember(s.begun), machine != 0 && after > 0 && s.replacesMember(s.file):
		return errInapplicable
	case s.adopting && commands[name] != nil && name != "up": // the stack has no outputs yet
		return errInapplicable
	case edits[name] != nil && !s.offers(name):
		return errInapplicable
	case name == "replace" && !slices.Contains(s.file.machines(), machine):
		return errInapplicable
	}
	s.actions = append(s.actions, action)
	if action == "repair" {
		return s.repair(t)
	}
	s.log("%s", action)
	if c := commands[name]; c != nil {
		return s.execute(t, c, interruption{after, machine}, nil).healAndCheck()
	}
	warnings := s.last.warnings
	s.last = outcome{}
	switch {
	case edits[name] != nil:
		edits[name](s)
	case name == "off" && machine != 0:
		s.world.PowerOff(model.Name(machine))
	case name == "on" && machine != 0:
		s.powerOn(model.Name(machine), warnings)
	case machineActions[name] != nil && machine != 0:
		machineActions[name](s, machine)
	case quorumLosses[name] != nil && machine != 0:
		quorumLosses[name](s, machine)
	case name == "stop-all":
		for n := 1; n <= s.lastMachine; n++ {
			s.world.Stop(model.Name(n))
		}
	case name == "start-all":
		for _, n := range slices.Concat(s.file.machines(), s.applied.machines()) {
			s.world.Start(model.Name(n))
		}
	case name == "unmanage":
		s.world.Unmanage()
		s.file.adopt = true
		s.begun, s.applied, s.project, s.adopting = s.file, s.file, nil, true
	case name == "start-original":
		s.world.StartOriginal(model.Name(machine))
	case name == "elect":
		return s.execute(t, electUnclean, interruption{}, nil).check()
	case name == "throttle":
		s.file.rebuildThrottle = "8MiB/s"
	case name == "wait":
		s.world.Wait(pause)
	default:
		return fmt.Errorf("unknown action %q", action)
	}
	s.logEvents()
	return (&run{session: s, terminal: &terminal{}}).check()
}

// parseMachine splits the machine off an action. It returns 0 if the action names no machine.
func parseMachine(action string) (rest string, machine int, err error) {
	rest, number, found := strings.Cut(action, ":m")
	if found {
		machine, err = strconv.Atoi(number)
	}
	return rest, machine, err
}
