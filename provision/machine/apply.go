package machine

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"weir/provision/machine/journal"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// Event reports that a step of a plan has completed.
type Event struct {
	Machine string
	Step    Step
	Took    time.Duration
	// Journaled is true if the step was passed to package journal before it ran.
	Journaled bool
}

// StepError reports the step at which Apply failed. Earlier steps have completed and later steps have not
// started. The next run resumes with the failed step.
type StepError struct {
	Machine string
	Step    Step
	// Done are the steps that completed before the failure.
	Done []Step
	// Full is set if the step failed because a file system was full.
	Full *Full
	Err  error
}

// Full describes a full file system.
type Full struct {
	// Mount is the mount point of the file system.
	Mount string
	// Resource names the exhausted resource, either "bytes" or "inodes". Left is the amount that is still free.
	Resource string
	Free     int64
}

func (f *Full) String() string {
	if f.Resource == "inodes" {
		return "no free inodes on " + f.Mount + "; delete some files and retry"
	}
	return fmt.Sprintf("disk full: %s has %d KiB free; free up space and retry", f.Mount, f.Free>>10)
}

func (e *StepError) Error() string {
	s := fmt.Sprintf("machine %s: failed to %s: %s", e.Machine, e.Step, e.why())
	if len(e.Done) > 0 {
		s += fmt.Sprintf("; %s completed, and the next run resumes from the failed step", phrase.Count(len(e.Done), "earlier step"))
	}
	return s
}

func (e *StepError) Unwrap() error { return e.Err }

// Apply runs the steps of one phase in order, in a single round trip. Before uploading a large release, it uses
// one more round trip to check which parts the machine already has, and another one records the steps in the
// machine's journal if ctx has a [journal.Writer]. Releases are streamed from disk, so memory
// use does not depend on their size. observe, if not nil, is called after each step.
func Apply(ctx context.Context, r remote.Runner, p Plan, phase Phase, packs Packs, observe func(Event)) error {
	steps := p.In(phase)
	if len(steps) == 0 {
		return nil
	}
	payload, err := openPayload(ctx, r, steps, packs)
	if err != nil {
		return fmt.Errorf("machine %s: %w", p.Machine, err)
	}
	defer payload.Close()
	journal.Record(ctx, r, actions(steps)...)
	t := tracker{machine: p.Machine, steps: steps, observe: observe, begun: time.Now(), current: -1}
	t.watched = watch(ctx, p.Machine, phase, payload.uploads)
	defer t.watched.end()
	_, err = r.Run(ctx, remote.Script{
		Step: "apply", Text: applyScript(steps, payload.sizes), Root: true, Stdin: payload, Line: t.line,
	})
	if err != nil && t.current >= 0 && t.current < len(steps) {
		return &StepError{Machine: p.Machine, Step: steps[t.current], Done: steps[:t.current], Full: t.full, Err: err}
	}
	return err
}

// actions describes steps for the journal. It omits their details, which may quote the settings of a service.
func actions(steps []Step) (all []string) {
	for _, s := range steps {
		s.Detail = ""
		all = append(all, s.String())
	}
	return all
}

// tracker follows the progress of the apply script through its output: "begin N" and "done N" around each step,
// "locked [ERROR]" and "unlocked" around each pause for the package manager's lock, and "full LEFT WHAT MOUNT" if a
// step failed on a full disk.
type tracker struct {
	machine string
	steps   []Step
	observe func(Event)
	begun   time.Time
	current int
	full    *Full
	watched *watchedRun
}

func (t *tracker) line(line string) {
	if left, is := strings.CutPrefix(line, "full "); is {
		t.full = parseFull(left)
		return
	}
	word, number, _ := strings.Cut(line, " ")
	switch word {
	case "locked":
		t.watched.waitFor(describeLock(line))
	case "unlocked":
		t.watched.waitFor("")
	}
	number, why, _ := strings.Cut(number, " ")
	n, err := strconv.Atoi(number)
	if err != nil || n < 0 || n >= len(t.steps) {
		return
	}
	switch word {
	case "begin":
		t.current, t.begun = n, time.Now()
		t.watched.begin(t.steps[n])
	case "without":
		t.steps[n].skipped = true
		t.steps[n].Detail = "skipped: " + remote.Plain(reply.Clip(why))
	case "done":
		t.current = n + 1
		t.watched.end()
		if t.observe != nil {
			t.observe(Event{Machine: t.machine, Step: t.steps[n], Took: time.Since(t.begun), Journaled: true})
		}
	}
}

// parseFull parses "LEFT WHAT MOUNT". It returns nil if text is malformed.
func parseFull(text string) *Full {
	words := strings.SplitN(text, " ", 3)
	if len(words) != 3 || words[1] != "bytes" && words[1] != "inodes" {
		return nil
	}
	left, err := strconv.ParseInt(words[0], 10, 64)
	if err != nil || left < 0 {
		return nil
	}
	return &Full{Mount: Printable(reply.Clip(words[2])), Resource: words[1], Free: left}
}

// why describes the failure without the machine's name. It adds a hint only if the command exited with a
// status, because a lost connection is not a problem with the step.
func (e *StepError) why() string {
	if e.Full != nil {
		return e.Full.String()
	}
	command, ok := errors.AsType[*remote.CommandError](e.Err)
	if !ok {
		return e.Err.Error()
	}
	s := command.Reason()
	if hint := e.Step.hint(); command.ExitCode >= 0 && hint != "" {
		s += "; " + hint
	}
	return s
}

// hint suggests what to check on the machine after the step has failed. It may be empty.
func (s Step) hint() string {
	target := remote.Quote(s.Target)
	switch s.Kind {
	case "service":
		if s.Action == Start || s.Action == Restart {
			return "check the log on the machine: journalctl -u " + target + " -n 50 --no-pager"
		}
		return "check the service on the machine: systemctl status " + target
	case "package":
		return "install the package manually, or configure a repository that provides it"
	case "file", "manifest", "directory", "link", "stranger":
		return "check whether the disk is full or mounted read-only: df -h " + remote.Quote(path.Dir(s.Target))
	case "release":
		return "check whether the disk is full: df -h " + ReleaseDir
	case "sysctl":
		return "check the setting on the machine: sysctl " + target
	case "user":
		return "check the user on the machine: getent passwd " + target
	}
	return ""
}
