package model

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
)

// apply runs the steps of an apply script. Each is a separate mutation, because a script whose client was killed
// exits at its next line of output.
func (c connection) apply(s remote.Script) error {
	for n, rest := 0, s.Text; ; n++ {
		var found bool
		if _, rest, found = strings.Cut(rest, fmt.Sprintf("\necho begin %d\n", n)); !found {
			return nil
		}
		c.takeTurn()
		s.Line(fmt.Sprint("begin ", n))
		if err := c.with(s.Step, func(m *machine) error { return c.world.applyStep(m, rest, s.Stdin) }); err != nil {
			return err
		}
		s.Line(fmt.Sprint("done ", n))
	}
}

var startCheckFile = regexp.MustCompile(`start-check|StartCheck|\.service\.d$`)

// applyStep runs the first step in the rest of an apply script: one call of a function, and any changes to the mount record.
func (w *World) applyStep(m *machine, rest string, stdin io.Reader) (err error) {
	step, _, _ := strings.Cut(rest, "\necho done ")
	command := words(step)
	verb, args := command[0], slices.DeleteFunc(command[1:], func(word string) bool { return strings.HasPrefix(word, "-") })
	if verb == "systemctl" {
		verb, args = args[0], args[1:]
	}
	if verb == "finish" { // PID STARTED SECONDS UNIT
		verb, args = "stop", args[3:]
	}
	if (verb == "start" || verb == "restart") && m.files[unitDir+args[0]] == nil {
		return fmt.Errorf("unit %s not found", args[0])
	}
	target, running := args[0], m.units[args[0]] != nil && m.units[args[0]].node != nil && !m.units[args[0]].check.waiting
	mutate := w.mutate
	if startCheckFile.MatchString(target) { // nothing reads these before a start, so a kill after them is no new case
		mutate = func(_ Mutation, change func()) { change() }
	}
	mutate(Mutation{Machine: m.name, Text: verb + " " + withoutDigest(target), Interrupts: running && (verb == "stop" || verb == "restart")}, func() {
		m.recordMounts(step)
		switch verb {
		case "put":
			err = m.put(args, stdin)
		case "own", "hand", "give_back":
			f := *m.files[target]
			f.owner, f.group, f.mode = args[1], args[2], args[3]
			m.files[target] = &f
		case "directory":
			m.files[target] = &file{kind: directory, owner: args[1], group: args[2], mode: args[3]}
		case "link":
			m.files[target] = &file{kind: symlink, owner: "root", group: "root", mode: "777", content: args[1], modified: time.Now()}
		case "rm":
			delete(m.files, target)
		case "rmdir":
			m.removeIfEmpty(target)
		case "user":
			m.users = append(m.users, target)
		case "mark":
			m.unit(target).restartPending = true
		case "enable":
			m.unit(target).enabled = true
		case "stop":
			w.checkStop(m.unit(target).node)
			w.disable(m, target)
		case "restart":
			w.checkStop(m.unit(target).node)
			w.stopUnit(m, target)
			fallthrough
		case "start":
			m.unit(target).check.startedByWeir = w.now
			w.startUnit(m, target)
		default:
			w.violate(Unmodeled, "apply step %q", verb)
		}
	})
	return err
}

// withoutDigest removes the digest from the name of a key store, which differs between runs because keys are random.
func withoutDigest(path string) string {
	const digestLength = 8
	for _, suffix := range []string{".pem", ".key"} {
		if name, ok := strings.CutSuffix(path, suffix); ok && strings.LastIndexByte(name, '-') == len(name)-digestLength-1 {
			return name[:len(name)-digestLength] + "*" + suffix
		}
	}
	return path
}

// put writes a file. Its arguments are PATH OWNER GROUP MODE SIZE SHA256 [TIME].
func (m *machine) put(args []string, stdin io.Reader) error {
	size, _ := strconv.Atoi(args[4])
	content := make([]byte, size)
	if _, err := io.ReadFull(stdin, content); err != nil {
		return err
	}
	f := &file{kind: regularFile, owner: args[1], group: args[2], mode: args[3], content: string(content), sum: args[5], modified: time.Now()}
	if len(args) > 6 {
		seconds, _ := strconv.ParseInt(args[6], 10, 64)
		f.modified = time.Unix(seconds, 0)
	}
	m.files[args[0]] = f
	return nil
}

func (m *machine) removeIfEmpty(dir string) {
	for name := range m.files {
		if strings.HasPrefix(name, dir+"/") {
			return
		}
	}
	delete(m.files, dir)
}
