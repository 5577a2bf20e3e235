package ui

import (
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// gathering is the time for which a warning waits for others: machines that are asked at the
// same time, and do not answer, are given up at the same time.
const coalesceDelay = time.Second

// warnings collects the warnings of a run. A warning is shown once, even if both the refresh
// and the update of a machine give it. One that several machines share is shown once for all of
// them.
type warnings struct {
	mu      sync.Mutex
	known   []string
	pending []string
	emit    func(string)
	timer   *time.Timer
}

func (w *warnings) add(text string, emit func(string)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(w.known, text) {
		return
	}
	w.known, w.pending, w.emit = append(w.known, text), append(w.pending, text), emit
	if w.timer == nil {
		w.timer = time.AfterFunc(coalesceDelay, w.flush)
	}
}

// tell says what is held.
func (w *warnings) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer == nil {
		return
	}
	w.timer.Stop()
	for _, text := range mergeMessages(w.pending) {
		w.emit(strings.ReplaceAll(text, "\n", "\n  "))
	}
	w.pending, w.timer = nil, nil
}

// aboutMachine matches the beginning of messages about a machine: "machine db-1 (10.0.0.1:22):
// ".
var aboutMachine = regexp.MustCompile(`^\s*(machine (\S+)(?: \((\S+)\))?): `)

// once has what several machines say in the same words said once, with all of them
// named. A message is a line with those that are indented further.
func mergeMessages(lines []string) []string {
	var all []*machineMessage
	for _, line := range lines {
		last := len(all) - 1
		found := aboutMachine.FindStringSubmatch(line)
		if found == nil && last >= 0 && indent(line) > indent(all[last].text) {
			all[last].text += "\n" + line
			continue
		}
		s := &machineMessage{text: line}
		if found != nil {
			s.machine, s.names = found[1], []string{found[2]}
			if host, _, err := net.SplitHostPort(found[3]); err == nil {
				s.names = append(s.names, host)
			}
		}
		all = append(all, s)
	}
	var out []string
	first := map[string]*machineMessage{}
	all = slices.DeleteFunc(all, func(s *machineMessage) bool {
		if s.machine == "" {
			return false
		}
		words := s.normalized()
		if first[words] == nil {
			first[words] = s
			return false
		}
		first[words].others = append(first[words].others, s)
		return true
	})
	for _, s := range all {
		out = append(out, s.merged())
	}
	return out
}

// saying is one message.
type machineMessage struct {
	text string
	// machine is the text with which the message names its machine; names holds the machine's
	// name and address. Both are empty if the message is about no machine.
	machine string
	names   []string
	// others say the same of other machines.
	others []*machineMessage
}

// words returns the message without the names that distinguish its machine from others.
func (s *machineMessage) normalized() string {
	text := s.text
	for _, name := range s.names {
		text = regexp.MustCompile(`(^|[^\w.-])`+regexp.QuoteMeta(name)+`($|[^\w-])`).ReplaceAllString(text, "$1\x00$2")
	}
	return text
}

// together returns the message with all machines at its beginning. If it names its own machine
// again later, as in a command to type, the other machines are listed at its end.
func (s *machineMessage) merged() string {
	if len(s.others) == 0 {
		return s.text
	}
	margin := strings.Repeat(" ", indent(s.text))
	body := strings.TrimPrefix(s.text, margin+s.machine)
	machines, same := []string{}, true
	for _, o := range s.others {
		machines = append(machines, o.machine)
		same = same && o.text == margin+o.machine+body
	}
	others := strings.Join(machines, ", ")
	if same {
		return margin + s.machine + ", " + others + body
	}
	return s.text + "\n" + margin + "the same of " + others
}

func indent(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
