package machine

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/provision/message/phrase"
)

// slowStep is how long a step runs before a [Watcher] reports it.
const slowStep = 3 * time.Second

// Watcher reports the slow steps of the stage phase, whereas an [Event] only follows a completed step. It is safe for
// concurrent use.
type Watcher struct {
	mu   sync.Mutex
	runs []*watchedRun
}

type watcherKey struct{}

// Watch returns a context in which [Apply] reports to a new Watcher.
func Watch(ctx context.Context) (context.Context, *Watcher) {
	w := &Watcher{}
	return context.WithValue(ctx, watcherKey{}, w), w
}

// ActivityKind classifies a slow step. Lower values take precedence.
type ActivityKind int

const (
	// Locked is a wait for another process that holds the package manager's lock.
	Locked ActivityKind = iota
	// Uploading is the upload of a release.
	Uploading
	// Working is any other slow step.
	Working
)

// Activity describes a slow step.
type Activity struct {
	Kind ActivityKind
	// Machine is empty if Text covers several machines.
	Machine string
	Text    string
	// Took is how long the step has been running.
	Took time.Duration
}

// Current returns the most important activity. It returns false if no step is slow.
func (w *Watcher) Current() (Activity, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var slow []Activity
	for _, r := range w.runs {
		if r.step != nil && time.Since(r.began) >= slowStep {
			slow = append(slow, w.describe(r))
		}
	}
	if len(slow) == 0 {
		return Activity{}, false
	}
	return slices.MinFunc(slow, func(a, b Activity) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), strings.Compare(a.Machine, b.Machine))
	}), true
}

func (w *Watcher) describe(r *watchedRun) Activity {
	a := Activity{Kind: Working, Machine: r.machine, Took: time.Since(r.began)}
	switch {
	case r.lock != "":
		a.Kind = Locked
		a.Text = "waiting for " + r.lock
	case r.isUploading(r.step.Target):
		return w.describeUpload(r.step.Target, a.Took)
	default:
		a.Text = Step{Action: r.step.Action, Kind: r.step.Kind, Target: r.step.Target}.String()
	}
	return a
}

// describeUpload adds up the uploads of a release to all machines, because they share the workstation's link.
func (w *Watcher) describeUpload(release string, took time.Duration) Activity {
	var sent, size int64
	var machines []string
	for _, r := range w.runs {
		if u := r.uploads[release]; u != nil {
			sent += u.sent.Load()
			size += u.size
		}
		if r.isUploading(release) {
			machines = append(machines, r.machine)
		}
	}
	a := Activity{Kind: Uploading, Took: took, Text: "uploading " + release}
	if len(machines) == 1 {
		a.Machine = machines[0]
	} else {
		a.Text += " to " + phrase.Count(len(machines), "machine")
	}
	a.Text += fmt.Sprintf(": %s of %s", phrase.Bytes(sent), phrase.Bytes(size))
	return a
}

// watchedRun is the state of one apply script. The watcher's mutex guards it.
type watchedRun struct {
	watcher *Watcher
	machine string
	uploads map[string]*upload // by the release's name and version
	step    *Step              // nil unless a step is running
	began   time.Time
	lock    string // the lock that the step waits for, or ""
}

// watch registers a script with the watcher of ctx. Nothing reads the result without one, or outside the stage phase,
// because the rollout reports the progress of a switch.
func watch(ctx context.Context, machine string, phase Phase, uploads map[string]*upload) *watchedRun {
	w, watched := ctx.Value(watcherKey{}).(*Watcher)
	if !watched || phase != Stage {
		w = &Watcher{}
	}
	r := &watchedRun{watcher: w, machine: machine, uploads: uploads}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.runs = append(w.runs, r)
	return r
}

func (r *watchedRun) begin(s Step) {
	r.watcher.mu.Lock()
	defer r.watcher.mu.Unlock()
	r.step = &s
	r.began = time.Now()
	r.lock = ""
}

func (r *watchedRun) waitFor(lock string) {
	r.watcher.mu.Lock()
	defer r.watcher.mu.Unlock()
	r.lock = lock
}

func (r *watchedRun) end() {
	r.watcher.mu.Lock()
	defer r.watcher.mu.Unlock()
	r.step = nil
}

func (r *watchedRun) isUploading(release string) bool {
	u := r.uploads[release]
	return u != nil && r.step != nil && r.step.Target == release && u.sent.Load() < u.size
}

// upload counts the bytes of a release that the connection has taken. That is at most one SSH window, typically 2 MiB,
// more than the machine has received.
type upload struct {
	pack io.Reader
	size int64
	sent atomic.Int64
}

func (u *upload) Read(p []byte) (int, error) {
	n, err := u.pack.Read(p)
	u.sent.Add(int64(n))
	return n, err
}
