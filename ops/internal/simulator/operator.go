package simulator

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/ops/internal/simulator/model"
	"weir/provision/zookeeper"
)

// maxRepairCommands is the number of commands within which the hints must lead to a healthy cluster.
const maxRepairCommands = 5

// outageCommands is the allowance for a cluster that has stopped as well as lost a machine or a disk: its nodes must be
// started by hand, and an unclean election can be necessary, each followed by ops up.
const outageCommands = 4

// remedy is an operator's response to a message. It edits the stack file, and returns the commands to run.
type remedy struct {
	message *regexp.Regexp
	apply   func(s *session, match []string) (commands []string)
}

// edit returns a remedy that restores keys of the stack file and runs ops up.
func edit(message string, restore func(f *stackFile, applied stackFile)) remedy {
	return remedy{regexp.MustCompile(message), func(s *session, match []string) []string {
		s.log("(the operator follows %q)", match[0])
		s.revert(func(f *stackFile) { restore(f, s.applied) })
		return []string{"up"}
	}}
}

var startHint = regexp.MustCompile("`ops exec (m[0-9]+)? ?--root -- (?:sh -c '[^']*)?systemctl start")

// remedies is the operator's reading of weir's hints. The first that matches applies. A hint that is missing here
// shows up as a dead end, so a new hint needs an entry.
var remedies = []remedy{
	edit("revert kafka.tls and kafka.security", func(f *stackFile, _ stackFile) { f.tls, f.security = true, true }),
	edit("revert kafka.security", func(f *stackFile, _ stackFile) { f.security = !f.security }),
	{regexp.MustCompile("keep the machines? in the stack file until"), (*session).keepBrokers},
	{regexp.MustCompile("revert (the newer of the two changes|this change)"), func(s *session, match []string) []string {
		s.log("(the operator follows %q)", match[0])
		s.undoEdits()
		return []string{"up"}
	}},
	{regexp.MustCompile("`ops topic elect --unclean"), (*session).giveLeader},
	{regexp.MustCompile("declare the node on (m[0-9]+(?:, m[0-9]+)*) again"), (*session).redeclare},
	{regexp.MustCompile("add a machine with replaces: m([0-9]+), or"), (*session).keepMachine},
	{regexp.MustCompile("stop it with `ops exec (m[0-9]+) --root -- systemctl stop"), func(_ *session, match []string) []string {
		return []string{"stop:" + match[1] + " up"}
	}},
	edit("declare its current roles", func(f *stackFile, applied stackFile) { *f = applied }),
	edit("restore the zookeeper section", func(f *stackFile, _ stackFile) { f.metadata = inBoth }),
	edit("restore kafka.tls", func(f *stackFile, _ stackFile) { f.tls = true }),
	{regexp.MustCompile("set kafka.version to the newer version"), func(s *session, match []string) []string {
		s.log("(the operator follows %q)", match[0])
		for _, f := range s.history {
			s.file.version = max(s.file.version, f.version)
		}
		return []string{"up"}
	}},
	edit("revert kafka.version|set kafka.version back", func(f *stackFile, applied stackFile) { f.version = applied.version }),
	{regexp.MustCompile("add (m[0-9]+(?:, m[0-9]+)*) back to the stack file"), func(s *session, match []string) []string {
		s.log("(the operator follows %q)", match[0])
		for _, name := range machineName.FindAllString(match[1], -1) {
			old, _ := strconv.Atoi(name[1:])
			s.file = s.file.withSuccessor(old, 0)
		}
		return []string{"up"}
	}},
	{regexp.MustCompile("set replaces: m([0-9]+) on machine m([0-9]+)"), func(s *session, match []string) []string {
		s.log("(the operator follows %q)", match[0])
		old, _ := strconv.Atoi(match[1])
		successor, _ := strconv.Atoi(match[2])
		s.file = s.file.withSuccessor(old, successor)
		return []string{"up"}
	}},
	{regexp.MustCompile("start the original servers on .*, then"), func(_ *session, match []string) []string {
		return []string{"start-original:" + strings.Join(machineName.FindAllString(match[0], -1), " start-original:"), "wait up"}
	}},
	{startHint, func(s *session, _ []string) (commands []string) {
		for _, match := range startHint.FindAllStringSubmatch(s.last.message, -1) {
			if match[1] == "" {
				commands = append(commands, "start-all")
			} else {
				commands = append(commands, "start:"+match[1])
			}
		}
		return []string{strings.Join(commands, " "), "wait up"} // ops exec takes several machines
	}},
	{regexp.MustCompile("(?s)node ([0-9]+) is a voter.*(declare it again, as in the change that added it)"), (*session).declareVoter},
	{regexp.MustCompile("replace at most 1 at a time"), replaceOneAtATime},
	edit("set kafka.mode: kraft and remove the zookeeper section", func(f *stackFile, _ stackFile) { f.metadata = inKRaft }),
	{regexp.MustCompile("this step cannot be undone|an irreversible step requires confirmation"), func(*session, []string) []string { return []string{"finalize"} }},
}

// giveLeader follows a hint that offers an unclean election. If the hint first suggests starting brokers, the operator
// elects only after that has not helped.
func (s *session) giveLeader([]string) []string {
	if startFirst.MatchString(s.last.message) && !s.startedBrokers {
		s.startedBrokers = true
		return []string{"start-all", "wait up"}
	}
	return []string{"wait elect"}
}

var startFirst = regexp.MustCompile("start (the other|any stopped) brokers[^\n]*`ops topic elect --unclean")

var refusedRemoval = regexp.MustCompile("cannot remove broker ([0-9]+) on")

// keepBrokers declares the removed brokers again, including one that only an unfinished update has added.
func (s *session) keepBrokers(match []string) []string {
	s.log("(the operator follows %q)", match[0])
	brokers := slices.Concat(s.file.brokers, s.applied.brokers)
	for _, refused := range refusedRemoval.FindAllStringSubmatch(s.last.message, -1) {
		id, _ := strconv.Atoi(refused[1])
		brokers = append(brokers, id)
	}
	s.file.brokers = slices.Compact(slices.Sorted(slices.Values(brokers)))
	return []string{"up"}
}

// keepMachine declares a removed broker again. If its machine is lost, the next run of ops up leads to its replacement.
func (s *session) keepMachine(match []string) []string {
	n, _ := strconv.Atoi(match[1])
	// Without another machine, the drain cannot succeed while a second broker is stopped.
	lacksBrokers := strings.Contains(s.last.warnings, "not enough brokers") && s.actions[len(s.actions)-2] == "wait"
	if !strings.Contains(s.last.warnings, "cannot drain brokers") && !lacksBrokers {
		return []string{"wait up"} // ops up runs the drain, which has failed because brokers were still starting
	}
	s.log("(the operator follows %q)", match[0])
	s.file.brokers = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(s.file.brokers), n))))
	return []string{"up"}
}

// redeclare declares removed nodes again, next to the controllers that were to replace them.
func (s *session) redeclare(match []string) []string {
	s.log("(the operator follows %q)", match[0])
	for _, name := range machineName.FindAllString(match[1], -1) {
		n, _ := strconv.Atoi(name[1:])
		controlled := func(f stackFile) bool {
			return slices.ContainsFunc(f.controllers, func(original int) bool { now, _ := f.current(original); return now == n })
		}
		switch successor := s.file.successors[n]; {
		case !controlled(s.applied) && !slices.ContainsFunc(s.history, controlled):
			s.file.brokers = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(s.file.brokers), n))))
		case successor != 0:
			s.file = s.file.withSuccessor(n, 0)
			s.file.controllers = append(slices.Clip(s.file.controllers), successor)
		default:
			s.file.controllers = append(slices.Clip(s.file.controllers), n)
		}
	}
	return []string{"up"}
}

// declareVoter restores the latest stack file with which an update began and that has a node. It keeps the replacements
// that have begun.
func (s *session) declareVoter(match []string) []string {
	s.log("(the operator follows %q)", match[2])
	id, _ := strconv.Atoi(match[1])
	for _, f := range slices.Backward(s.history) {
		if layoutOf(f.declare().inventory).Voters[int32(id)] != "" {
			for old, successor := range s.begun.successors {
				f = f.withSuccessor(old, successor)
			}
			s.file = s.withRepairs(f, s.file)
			break
		}
	}
	return []string{"recover"}
}

// withRepairs returns f with the replacements of lost machines that edited has.
func (s *session) withRepairs(f, edited stackFile) stackFile {
	for _, lost := range s.lost {
		if successor := edited.successors[lost]; successor != 0 {
			f = f.withSuccessor(lost, successor)
		}
	}
	return f
}

// undoEdits restores the stack file of the last update that began, or else of the last one that finished. It keeps the
// replacements of lost machines.
func (s *session) undoEdits() {
	edited := s.file
	for _, earlier := range []stackFile{s.begun, s.applied} {
		if s.file = s.withRepairs(earlier, edited); s.file.String() != edited.String() {
			return
		}
	}
}

// powerOn boots a machine. The operator then disables its ZooKeeper member, if a warning has asked for that.
func (s *session) powerOn(machine, warnings string) {
	s.world.PowerOn(machine)
	if strings.Contains(warnings, "systemctl disable --now "+zookeeper.Unit) {
		s.log("(the operator disables ZooKeeper on %s)", machine)
		s.world.Disable(machine, zookeeper.Unit)
	}
}

// unreachable matches the name of a machine in a failure to connect.
var unreachable = regexp.MustCompile(`machine m([0-9]+) \([^)]*\)(?:: unreachable|, )|m([0-9]+) is unreachable|no response from 10\.0\.0\.([0-9]+):.*replaces`)

// nextCommands returns the commands that the last message leads to. Without a hint, an operator runs ops up, which
// ops status suggests for every unfinished update.
func (s *session) nextCommands() []string {
	if s.followRecoveryHint() {
		if strings.Contains(s.last.message, "`ops topic elect --unclean") { // the message asks for that before the retry
			return []string{"wait elect", "recover"}
		}
		return []string{"recover"}
	}
	for _, match := range unreachable.FindAllStringSubmatch(s.last.message+s.last.warnings, -1) {
		if n, _ := strconv.Atoi(match[1] + match[2] + match[3]); slices.Contains(s.lost, n) && slices.Contains(s.file.machines(), n) {
			s.file = s.file.withSuccessor(n, s.newMachine())
			s.log("(the operator replaces %s with %s)", model.Name(n), model.Name(s.lastMachine))
		}
	}
	message := s.last.message
	if strings.Contains(s.last.warnings, "revert the newer") { // a refused drain is only a warning
		message += s.last.warnings
	}
	for _, r := range remedies {
		if match := r.message.FindStringSubmatch(message); match != nil {
			return r.apply(s, match)
		}
	}
	return []string{"up"}
}

// repair follows the hints until an update has succeeded and the cluster is healthy.
func (s *session) repair(t *testing.T) error {
	actions := s.actions
	defer func() { s.actions = actions }()
	if s.lostQuorumInMigration() {
		return nil
	}
	var pending []string
	s.startedBrokers = false
	if s.last.message == "" && !s.upToDate() { // there is no hint yet
		if err := s.do(t, "up"); err != nil {
			return err
		}
	}
	limit := maxRepairCommands
	if s.degraded && slices.Contains(actions, "stop-all") {
		limit += outageCommands
	}
	for range limit {
		if s.upToDate() && s.checkRepaired() == nil {
			return nil
		}
		if len(pending) == 0 {
			pending = s.nextCommands()
		}
		before := s.last
		for action := range strings.FieldsSeq(pending[0]) {
			if err := s.do(t, action); errors.Is(err, errInapplicable) {
				return violation(repairable, "the hints lead to %s, which does not apply", action)
			} else if err != nil {
				return err
			}
		}
		if pending = pending[1:]; before.message != "" && s.last.message == before.message && s.last.mutations == 0 && !s.hasRemedy() {
			break // repeating the command cannot help
		}
	}
	if s.last.succeeded {
		if err := s.checkRepaired(); err != nil {
			return violation(repairable, "ops up changes nothing, but %v", err)
		}
		return nil
	}
	first, _, _ := strings.Cut(s.last.message, "\n")
	return violation(repairable, "%s", first)
}

// upToDate reports whether the last command has succeeded, and no edit is left to apply.
func (s *session) upToDate() bool { return s.last.succeeded && s.file.String() == s.applied.String() }

func (s *session) hasRemedy() bool {
	return slices.ContainsFunc(remedies, func(r remedy) bool { return r.message.MatchString(s.last.message) })
}
