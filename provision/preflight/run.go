package preflight

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
	"weir/provision/remote/timeout"
)

// Per-machine timeouts. They limit how long the user waits for an unresponsive machine, and are far longer than
// a healthy machine needs.
const (
	// loginTimeout allows for a jump host and for sshd's reverse DNS lookup.
	loginTimeout = 15 * time.Second
	// containerLoginTimeout replaces loginTimeout for containers, which are local.
	containerLoginTimeout = 2 * time.Second
	// probeTimeout allows for an unresponsive name server (5 s) on a machine under load.
	probeTimeout = 20 * time.Second
	// packageTimeout allows for downloading package lists over a slow connection.
	packageTimeout = 90 * time.Second
)

// maxProbeBytes limits the output of the probe script. A container host with a thousand mounts produces about
// 300 kB.
const maxProbeBytes = 4 << 20

// Options configures Run. The zero value runs all checks.
type Options struct {
	// Skip lists the names of checks to skip; see Optional.
	Skip []string
	// Now returns the current time. It defaults to time.Now.
	Now func() time.Time
	// Direct connects from this host, and is used only if sshd refuses a tunnel. It defaults to a net.Dialer.
	Direct remote.Dialer
}

// Run inspects all machines concurrently, without changing them, and evaluates the checks. connect returns the
// runner for a machine. A slow machine does not delay the others, and an unresponsive one times out after 15
// seconds.
func Run(ctx context.Context, connect func(remote.Host) remote.Runner, cluster string, subjects []Subject, o Options) Report {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Direct == nil {
		o.Direct = &net.Dialer{}
	}
	r := Report{Cluster: cluster, Started: o.Now().UTC()}
	seen := parallel.Map(subjects, func(s Subject) observation { return inspect(ctx, connect(s.Host), s, o) })
	for _, c := range checks {
		result := Result{Name: c.name, Title: c.title, Outcome: OK, Findings: []Finding{}, Evidence: []Note{}}
		switch skip := func(why string) { result.Outcome, result.Evidence = Skipped, []Note{{Text: why}} }; {
		case slices.Contains(o.Skip, c.name):
			skip("disabled by os.skipChecks in the stack file")
		case c.name != checks[0].name && len(reachable(seen)) == 0:
			skip(whyNoneInspected(seen))
		default:
			c.evaluate(seen, &result)
		}
		r.Checks = append(r.Checks, result)
	}
	r.setOutcomes()
	r.Seconds = o.Now().Sub(r.Started).Seconds()
	return r
}

// observation holds everything collected from one machine.
type observation struct {
	Subject
	// err is the reason why the machine could not be inspected. absent is true if it is a container that is
	// missing or stopped.
	err    error
	absent bool
	// greeting is the text that the login shell prints before every command.
	greeting string

	observed machine.Observed
	reasons  []machine.Reason // refusals from package machine
	probe    probeResult
	// unreachable lists the addresses that the machine cannot reach, except for the metrics endpoints in unscraped.
	unreachable, unscraped []string
	// blocked lists the endpoints that need a tunnel which sshd refuses.
	blocked inventory.Endpoints
	// installs lists the packages that would be installed. missing holds a reason for each one that is
	// unavailable.
	installs []machine.Package
	missing  []machine.Reason
	// missingOptional is like missing, for the packages that an update can skip.
	missingOptional []machine.Reason
}

func (s observation) name() string { return s.Host.Name }

// installed reports whether the component is already on the machine.
func (s observation) installed(component string) bool {
	_, ok := s.observed.Manifests[component]
	return ok
}

func inspect(ctx context.Context, r remote.Runner, subject Subject, o Options) observation {
	s := observation{Subject: subject}
	if s.greeting, s.err = login(ctx, r, subject.Made); s.err != nil {
		var connect *remote.ConnectError
		s.absent = subject.Made && errors.As(s.err, &connect)
		return s
	}
	ctx, cancel := timeout.Limit(ctx, probeTimeout+packageTimeout)
	defer cancel()
	errs := make([]error, 3)
	var wg sync.WaitGroup
	wg.Go(func() { errs[0] = s.observe(ctx, r) })
	wg.Go(func() { errs[1] = s.runProbe(ctx, r, o.Now) })
	wg.Go(func() { errs[2] = s.reach(ctx, r) })
	if tunnel, ok := r.(remote.Dialer); ok {
		wg.Go(func() { s.blocked = subject.Endpoints.Blocked(ctx, o.Direct, tunnel) })
	}
	wg.Wait()
	s.err = errors.Join(errs...)
	return s
}

// login checks that SSH authentication succeeds and that the user can become root.
func login(ctx context.Context, r remote.Runner, made bool) (greeting string, err error) {
	limit := loginTimeout
	if made {
		limit = containerLoginTimeout
	}
	ctx, cancel := timeout.Limit(ctx, limit)
	defer cancel()
	result, err := r.Run(ctx, remote.Script{Step: "login", Text: ":\n", Root: true})
	return result.Greeting, err
}

// observe observes the machine with package machine and checks whether missing packages can be installed.
func (s *observation) observe(ctx context.Context, r remote.Runner) (err error) {
	want := s.combinedState()
	if s.observed, err = machine.Observe(ctx, r, want); err != nil {
		return err
	}
	var refusal *machine.Refusal
	if errors.As(machine.Refuse(s.name(), want, s.observed), &refusal) {
		s.reasons = refusal.Reasons
	}
	for _, p := range want.Packages {
		if s.observed.Packages[p.Name] != "" || p.Optional {
			continue
		}
		s.installs = append(s.installs, p)
		why, err := machine.Installable(ctx, r, p, s.observed.Facts.PackageManager)
		if err != nil {
			return err
		}
		if why != "" {
			s.missing = append(s.missing, machine.Missing(p, why))
		}
	}
	s.missingOptional = lookUpOptional(ctx, r, want.Packages, s.observed)
	return nil
}

func (s *observation) runProbe(ctx context.Context, r remote.Runner, now func() time.Time) (err error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	output := reply.Recorder{Sent: now(), Now: now}
	_, err = r.Run(ctx, remote.Script{Step: "preflight", Text: s.probeScript(timeout.Factor(ctx)), Root: true, Limit: maxProbeBytes, Line: output.Line})
	if err != nil {
		return err
	}
	if s.probe, err = parseProbe(&output, s.Subject); err != nil {
		return fmt.Errorf("machine %s: preflight: %w", s.name(), err)
	}
	return nil
}

func (s *observation) reach(ctx context.Context, r remote.Runner) error {
	peers := s.collect(func(st machine.State) []string { return st.Requires.Reach })
	failed, err := machine.Unreachable(ctx, r, sorted(peers, s.collect(func(st machine.State) []string { return st.Requires.Scrapes })))
	for _, address := range failed {
		if slices.Contains(peers, address) {
			s.unreachable = append(s.unreachable, address)
		} else {
			s.unscraped = append(s.unscraped, address)
		}
	}
	return err
}

// whyNoneInspected returns the reason for skipping the checks if the inspection of every machine has failed.
func whyNoneInspected(seen []observation) string {
	if slices.ContainsFunc(seen, func(s observation) bool { return errors.As(s.err, new(*remote.SudoError)) }) {
		return "weir has no root access to any machine"
	}
	return "no machine is reachable"
}
