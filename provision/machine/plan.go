package machine

import (
	"iter"
	"slices"
	"time"

	"weir/provision/process"
)

// Plan lists the steps that bring one machine to its declared state. It is pure data, the
// same in a preview and in a run.
type Plan struct {
	Machine string `json:"machine"`
	Steps   []Step `json:"steps,omitempty"`
	// Was is the machine's earlier name, where the component was installed under another
	// one.
	Was string `json:"was,omitempty"`

	desired State
	// formers lists the owners of data that services take over.
	formers []Former
}

// Phase says when a step may run.
type Phase int

const (
	// Stage steps disturb nothing that runs; they go on all machines at once.
	Stage Phase = iota
	// Switch steps change what runs; rollout puts them in a safe order.
	Switch
	// Finish steps are the cluster's, not a machine's: it is asked for them once
	// all machines are switched.
	Finish
)

// Action is the effect of a step on its target.
type Action string

// The actions, in a person's words.
const (
	Create  Action = "create"
	Change  Action = "change"
	Remove  Action = "remove"
	Restart Action = "restart"
	Start   Action = "start"
	Stop    Action = "stop"
	Enable  Action = "enable"
)

// Replicas is the kind of the steps that move replicas of topics.
const Replicas = "replicas"

// Noun returns the kind of a step, or of a difference, as people read it.
func Noun(kind string) string {
	if kind == "stranger" { // its name in documents for programs
		return "unmanaged file"
	}
	return kind
}

// Step is one action of a plan.
type Step struct {
	Phase  Phase  `json:"phase"`  // stage, switch or finish: when it may run
	Action Action `json:"action"` // create, change, remove, start, stop, restart or enable
	Kind   string `json:"kind"`   // "package", "user", "directory", "file", "release", "link", "sysctl", "service", "process", "mark", "stranger", "manifest", "data", "container", "topic", "setting", "metadata", "replicas"
	// Target is a path, or the name of what Kind says.
	Target string `json:"target"`
	// Detail says what differs, for a person; it never holds a secret.
	Detail string `json:"detail,omitempty"`
	// Diff shows the change of a file's content in the form of diff -u; Explain adds it.
	Diff string `json:"diff,omitempty"`
	// Secret says that a content is not shown.
	Secret bool `json:"secret,omitempty"`
	// Scheduled marks a restart that is due although the stack file has not changed; Detail gives the reason.
	Scheduled bool `json:"scheduled,omitempty"`

	manifest    string
	keepContent bool      // a file's content is right: only owner and mode are set
	time        time.Time // a file's time, where it is not that of the step
	file        *File
	release     *Release
	dir         *Directory
	service     *Service
	user        *User
	pack        *Package
	manager     string // the machine's package manager
	sysctl      *Sysctl
	process     *process.Java
	former      *Former
	// falls says that a service that is to restart may only fall, and down that it does: nothing
	// runs then that the step interrupts.
	mayCrashLoop, down bool
}

func (s Step) String() string {
	t := string(s.Action) + " " + s.Kind + " " + Printable(s.Target)
	if s.Detail != "" {
		t += " (" + s.Detail + ")"
	}
	return t
}

func (s Step) auxiliary() bool { return s.service != nil && s.service.Auxiliary }

// Empty says that the machine is as it should be.
func (p Plan) Empty() bool { return len(p.Steps) == 0 }

// Interrupts says that a service that is running now will be stopped or restarted.
func (p Plan) Interrupts() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return (s.Action == Restart || s.Action == Stop) && !s.down && !s.auxiliary()
	})
}

// Falling are the services that the plan interrupts, where systemd has started each of them again
// by itself, a moment ago; none where one of them has run for longer.
func (p Plan) Falling() (units []string) {
	for _, s := range p.Steps {
		switch {
		case s.Action != Restart && s.Action != Stop, s.auxiliary():
		case !s.mayCrashLoop:
			return nil
		default:
			units = append(units, s.Target)
		}
	}
	return units
}

// Down is the plan for a machine whose services in Falling were found to do nothing but fall.
func (p Plan) Down() Plan {
	p.Steps = slices.Clone(p.Steps)
	for i, s := range p.Steps {
		p.Steps[i].down = s.mayCrashLoop
	}
	return p
}

// Starts says that a service will be started, or started again.
func (p Plan) Starts() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return s.Kind == "service" && (s.Action == Restart || s.Action == Start) && !s.auxiliary()
	})
}

// Packages yields the packages that the plan installs, each with the machine's package
// manager.
func (p Plan) Packages() iter.Seq2[Package, string] {
	return func(yield func(Package, string) bool) {
		for _, s := range p.Steps {
			if s.Kind == "package" && !yield(*s.pack, s.manager) {
				return
			}
		}
	}
}

// In returns the steps of one phase.
func (p Plan) In(phase Phase) []Step {
	var steps []Step
	for _, s := range p.Steps {
		if s.Phase == phase {
			steps = append(steps, s)
		}
	}
	return steps
}
