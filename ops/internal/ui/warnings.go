package ui

import (
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/message/hint"
)

// coalesceDelay is how long a warning is held back so that similar ones can be merged with it. Unreachable
// machines that are queried concurrently time out together.
const coalesceDelay = time.Second

// warnings collects the warnings of a run. Each warning is printed once, even if both the refresh and the
// update of a machine produce it. A warning that applies to several machines is printed once for all of them.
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

// flush prints the pending warnings.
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

// aboutMachine matches the prefix of a message about a machine, such as "machine db-1 (10.0.0.1:22): ".
var aboutMachine = regexp.MustCompile(`^\s*(machine (\S+)(?: \((\S+)\))?): `)

// mergeMessages merges messages that differ only in their machine into one message that names all the machines.
// A message consists of a line and the more deeply indented lines that follow it. A hint that follows each of the
// merged messages is kept once.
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
	hinted := map[[2]string]bool{}
	words := "" // the message about a machine that the next hint belongs to
	all = slices.DeleteFunc(all, func(s *machineMessage) bool {
		if words != "" && hint.IsLine(strings.TrimSpace(s.text)) {
			key := [2]string{words, s.text}
			repeated := hinted[key]
			hinted[key] = true
			return repeated
		}
		if s.machine == "" {
			words = ""
			return false
		}
		words = s.normalized()
		if first[words] == nil {
			first[words] = s
			return false
		}
		if seen := append(slices.Clip(first[words].others), first[words]); !slices.ContainsFunc(seen, func(o *machineMessage) bool { return o.machine == s.machine }) {
			first[words].others = append(first[words].others, s)
		}
		return true
	})
	for _, s := range all {
		out = append(out, s.merged())
	}
	return out
}

// machineMessage is one message, which may refer to a machine.
type machineMessage struct {
	text string
	// machine is the prefix that identifies the machine, and names holds its name and address. Both are empty
	// if the message is not about a machine.
	machine string
	names   []string
	// others holds the equivalent messages about other machines.
	others []*machineMessage
}

// normalized returns the message with its machine's name and address masked.
func (s *machineMessage) normalized() string {
	text := s.text
	for _, name := range s.names {
		text = regexp.MustCompile(`(^|[^\w.-])`+regexp.QuoteMeta(name)+`($|[^\w-])`).ReplaceAllString(text, "$1\x00$2")
	}
	return text
}

// merged returns the message with all machines listed at its start. If the text mentions its machine again, for
// example in a suggested command, the other machines are listed at the end instead.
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
	return s.text + "\n" + margin + "the same applies to " + others
}

func indent(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
