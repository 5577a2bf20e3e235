package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/release"
)

// lab holds the resources that the sections share, such as machines and baseline tools. Each is created on
// first use.
type lab struct {
	// dir is a temporary directory that is removed when the run ends.
	dir      string
	progress io.Writer
	// build is the digest of the measured binaries. warning, if set, explains why the results are unreliable.
	build, warning string
	// broker is the address of a local broker, for sections that need only one.
	broker string
	// secured is the address of the same broker's mTLS listener.
	secured string

	shared *site
	inputs map[string]*input // calculator inputs, keyed by brokers and topic
}

// cache is the directory for files that are reused across runs.
const cache = ".weir/bench"

// record adds a duration to a measurement and prints it.
func (l *lab) record(m *measurement, took time.Duration) {
	m.add(took)
	fmt.Fprintf(l.progress, "  %s: %s (load average %s)\n", m.work, seconds.format(took.Seconds()), loadAverage())
}

// loadAverage returns the one-minute load average as formatted by the kernel.
func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	average, _, _ := strings.Cut(string(text), " ")
	return average
}

// site is a set of three machines on which weir and Ansible take turns installing a cluster.
type site struct {
	cluster
	project
	// rival is nil until prepareAnsible has been called, or if Ansible is unavailable, in which case rivalErr
	// holds the reason.
	rival    *rival
	rivalErr error
	// pack is the local path of the packed release.
	pack string
	// installed is true if the most recent installation was made by `ops up`.
	installed bool
}

// site returns the three shared machines, which are bare unless an earlier section installed something.
func (l *lab) site(ctx context.Context) (*site, error) {
	if l.shared != nil {
		return l.shared, nil
	}
	p, err := newProject(filepath.Join(l.dir, "site"))
	if err != nil {
		return nil, err
	}
	s := &site{project: p}
	s.retention, s.jvmOptions = firstRetention, quickStart
	if s.machines, err = makeMachines(ctx, defaultMachines, "", filepath.Join(l.dir, "keys")); err != nil {
		return nil, err
	}
	if err := s.fetch(ctx); err != nil {
		return nil, err
	}
	l.shared = s
	return s, nil
}

// prepareAnsible sets up Ansible on first use, for the sections that compare against it.
func (l *lab) prepareAnsible(ctx context.Context, s *site) error {
	if s.rival != nil || s.rivalErr != nil {
		return nil
	}
	if err := s.prepareAnsible(ctx, l.dir); err != nil {
		return err
	}
	if s.rivalErr != nil {
		fmt.Fprintf(l.progress, "skipping the Ansible baseline: %v\n", s.rivalErr)
	}
	return nil
}

// fetch downloads the release into the store in advance, so that no measurement includes a download.
func (s *site) fetch(ctx context.Context) error {
	dir, err := release.DefaultDir()
	if err != nil {
		return err
	}
	lock, err := kafka.Release(kafka.DefaultVersion)
	if err != nil {
		return err
	}
	packed, err := (&release.Store{Dir: dir}).Pack(ctx, lock)
	if err != nil {
		return err
	}
	s.digest, s.pack = packed.Digest, packed.Path
	return nil
}

// prepareAnsible sets up Ansible on this host and Python on the machines. If either is unavailable, it records
// the reason in s.rivalErr.
func (s *site) prepareAnsible(ctx context.Context, dir string) error {
	keep, err := filepath.Abs(cache)
	if err != nil {
		return err
	}
	r, err := findRival(ctx, keep, filepath.Join(dir, "rival"))
	if err == nil {
		python, cancel := context.WithTimeout(ctx, pythonTimeout)
		defer cancel()
		if _, err = runOnAll(python, s.machines, pythonScript); err != nil {
			err = fmt.Errorf("%w: cannot install Python on the machines: %w", errNoRival, err)
		}
	}
	switch {
	case errors.Is(err, errNoRival) && ctx.Err() == nil:
		s.rivalErr = err
		return nil
	case err != nil:
		return err
	}
	s.rival = &r
	return nil
}

// up applies the stack file to the site's machines and returns the duration of the whole command. changes
// specifies whether it is expected to change anything.
func (s *site) up(ctx context.Context, changes bool) (time.Duration, error) {
	return s.apply(ctx, s.config(), changes)
}

// apply is like up, but for a given stack file.
func (s *site) apply(ctx context.Context, stackFile string, changes bool) (time.Duration, error) {
	if err := os.WriteFile(filepath.Join(s.project.dir, "Pulumi."+stack+".yaml"), []byte(stackFile), 0o644); err != nil {
		return 0, err
	}
	output, took, err := s.ops(ctx, "up", "--yes", "--no-verify")
	if err != nil {
		return 0, err
	}
	if strings.Contains(output, noChanges) == changes {
		return 0, fmt.Errorf("unexpected result from `ops up` (changes expected: %t):\n%s", changes, output)
	}
	s.installed = true
	return took, nil
}

// reset wipes the machines and creates a fresh project.
func (s *site) reset(ctx context.Context) error { return s.resetTo(ctx, ".") }

// resetTo is like reset, but the project uses the binaries of a given checkout.
func (s *site) resetTo(ctx context.Context, checkout string) error {
	s.installed = false
	if err := wipe(ctx, s.machines); err != nil {
		return err
	}
	if err := os.RemoveAll(s.project.dir); err != nil {
		return err
	}
	p, err := newProjectOf(checkout, s.project.dir)
	s.project = p
	return err
}

// compared returns weir's rows, followed by Ansible's rows or by notes that explain why they are missing.
func (s *site) compared(ours []*measurement, rivals ...*measurement) findings {
	f := findings{rows: ours}
	for _, m := range rivals {
		if s.rival != nil {
			f.rows = append(f.rows, m)
			continue
		}
		why, _, _ := strings.Cut(s.rivalErr.Error(), "\n")
		f.notes = append(f.notes, fmt.Sprintf("**Not measured:** %s, %s: %s.", ours[0].work, strings.TrimPrefix(m.work, "… "), why))
	}
	return f
}

// checkRequest returns a request that checks the whole site.
func (s *site) checkRequest() (checkRequest, error) {
	all, err := s.components()
	return checkRequest{Components: all, Topic: s.topic(), Bootstrap: s.brokers().Bootstrap()}, err
}

// ensureInstalled returns a site with an installed cluster.
func (l *lab) ensureInstalled(ctx context.Context) (*site, error) { return l.ensure(ctx, quickStart) }

// ensureServing returns a site for measuring a cluster under load. Its JVMs use production settings, because
// the fast startup options limit JIT compilation.
func (l *lab) ensureServing(ctx context.Context) (*site, error) { return l.ensure(ctx, "") }

func (l *lab) ensure(ctx context.Context, jvmOptions string) (*site, error) {
	s, err := l.site(ctx)
	if err != nil || s.installed && s.jvmOptions == jvmOptions {
		return s, err
	}
	fmt.Fprintln(l.progress, "  installing a cluster (not measured)")
	s.jvmOptions = jvmOptions
	_, err = s.up(ctx, true)
	return s, err
}

// versions returns notes that list the software versions used.
func (l *lab) versions(ctx context.Context) ([]string, error) {
	s := l.shared
	if s == nil {
		return nil, nil
	}
	java, err := s.machines[0].Exec(ctx, "sh", "-c", "java -version 2>&1 | head -n 1; ssh -V 2>&1")
	if err != nil {
		return nil, err
	}
	notes := []string{fmt.Sprintf("Software on the machines: Kafka %s with its bundled ZooKeeper, %s.", kafka.DefaultVersion, strings.Join(lines(java), ", "))}
	if s.rival == nil {
		return notes, nil
	}
	rivals, err := s.rival.versions(ctx)
	return append(notes, "Baseline: "+rivals+", with pipelining and ControlPersist enabled and fact gathering disabled."), err
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }
