package machine

import (
	"iter"
	"slices"
	"time"

	"weir/provision/machine/mount"
	"weir/provision/machine/process"
)

// Plan lists the steps that bring one machine to its declared state. It is plain data, and is the same for a
// preview and a real run.
type Plan struct {
	Machine string `json:"machine"`
	Steps   []Step `json:"steps,omitempty"`
	// Was is the machine's previous name, if the component was installed under a different name.
	Was string `json:"was,omitempty"`

	desired State
	// formers lists the previous owners of adopted data directories.
	formers []Former
	// bare is the result of [Plan.FindsNothing].
	bare bool
}

// Phase determines when a step can run.
type Phase int

const (
	// Stage steps do not affect running services, so they run on all machines concurrently.
	Stage Phase = iota
	// Switch steps affect running services. Package rollout runs them in a safe order.
	Switch
	// Finish steps are cluster-level operations that run after all machines have been switched.
	Finish
)

// Action is the effect of a step on its target.
type Action string

// Actions, named as they appear in output.
const (
	Create  Action = "create"
	Change  Action = "change"
	Remove  Action = "remove"
	Restart Action = "restart"
	Start   Action = "start"
	Stop    Action = "stop"
	Enable  Action = "enable"
)

// Replicas is the kind of a step that reassigns partition replicas.
const Replicas = "replicas"

// Noun returns the display name for the kind of a step or difference.
func Noun(kind string) string {
	if kind == "stranger" { // "stranger" remains the value in machine-readable output
		return "unmanaged file"
	}
	return kind
}

// Step is one action of a plan.
type Step struct {
	Phase  Phase  `json:"phase"`  // Phase is stage, switch or finish, and determines when the step runs.
	Action Action `json:"action"` // Action is create, change, remove, start, stop, restart or enable. In the log of a session, it is run or write.
	Kind   string `json:"kind"`   // Kind is one of "package", "user", "directory", "file", "release", "link", "reserve", "sysctl", "service", "process", "mark", "stranger" (an unmanaged file), "manifest", "data", "container", "topic", "setting", "log level", "metadata", "voter" or "replicas".
	// Target is the path or name of the object that the step acts on.
	Target string `json:"target"`
	// Detail is a human-readable description of the difference. It never contains a secret.
	Detail string `json:"detail,omitempty"`
	// Diff is a unified diff of the file's content. It is filled in by Explain.
	Diff string `json:"diff,omitempty"`
	// Secret is true if the content is secret and therefore not shown.
	Secret bool `json:"secret,omitempty"`
	// Scheduled marks a restart that is due although the stack file has not changed; Detail gives the reason.
	Scheduled bool `json:"scheduled,omitempty"`
	// Bytes is the uncompressed size of the release that the step uploads. It is omitted in logs, and for containers.
	Bytes int64 `json:"bytes,omitempty"`

	manifest    string
	mounts      []mount.Directory // entries of the mount record, which is written with the manifest
	keepContent bool              // the content is already correct, so only the owner and mode are set
	time        time.Time         // mtime to give the file; zero means the current time
	file        *File
	toolOf      string // the directory of the release, if the file is a tool
	release     *Release
	dir         *Directory
	service     *Service
	user        *User
	pack        *Package
	manager     string // the machine's package manager
	sysctl      *Sysctl
	reserve     *mount.Reserved
	process     *process.Java
	former      *Former
	// mayCrashLoop is true if a service that the step restarts may be crash-looping. down is true if that has
	// been confirmed, or if the service is not installed, in which case the step interrupts nothing.
	mayCrashLoop, down bool
	// races is true if systemd may start the service with its old files before this step starts it.
	races bool
	// waiting is true if a start check holds back the service that the step starts.
	waiting bool
	// skipped is true if the step has run, but could not install its optional package.
	skipped bool
}

func (s Step) String() string {
	t := string(s.Action) + " " + s.Kind + " " + Printable(s.Target)
	if s.Detail != "" {
		t += " (" + s.Detail + ")"
	}
	return t
}

func (s Step) auxiliary() bool { return s.service != nil && s.service.Auxiliary }

// Empty reports whether the plan has no steps, meaning that the machine is in its desired state.
func (p Plan) Empty() bool { return len(p.Steps) == 0 }

// Interrupts reports whether the plan stops or restarts a running service.
func (p Plan) Interrupts() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return (s.Action == Restart || s.Action == Stop) && !s.down && !s.auxiliary()
	})
}

// CrashLooping returns the services that the plan interrupts, provided that systemd has automatically restarted
// every one of them recently. It returns nil if any of them has been running for longer.
func (p Plan) CrashLooping() (units []string) {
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

// Recovered returns a copy of the plan that assumes that systemd has restarted its crashed services with their old
// files in the meantime. Starting them with the new files then interrupts them.
func (p Plan) Recovered() Plan {
	p.Steps = slices.Clone(p.Steps)
	for i, s := range p.Steps {
		if s.races {
			p.Steps[i].Action, p.Steps[i].Detail, p.Steps[i].mayCrashLoop = Restart, "it has recovered from a crash with its old files", true
		}
	}
	return p
}

// Down returns a copy of the plan in which the services from [Plan.CrashLooping] are marked as crash-looping, so that
// restarting them does not count as an interruption.
func (p Plan) Down() Plan {
	p.Steps = slices.Clone(p.Steps)
	for i, s := range p.Steps {
		p.Steps[i].down = s.down || s.mayCrashLoop
	}
	return p
}

// Starts reports whether the plan starts or restarts a service.
func (p Plan) Starts() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return s.Kind == "service" && (s.Action == Restart || s.Action == Start) && !s.auxiliary()
	})
}

// StartsWaiting reports whether the plan starts a service that its start check holds back.
func (p Plan) StartsWaiting() bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.waiting })
}

// StartsUnit reports whether the plan starts or restarts a unit, which resets its count of automatic restarts.
func (p Plan) StartsUnit(unit string) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return s.Kind == "service" && s.Target == unit && (s.Action == Restart || s.Action == Start)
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
