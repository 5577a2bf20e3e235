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

// lab holds the things that the sections share: machines and rivals, each made when
// the first section needs it.
type lab struct {
	// dir is removed at the end of this run.
	dir      string
	rounds   int
	progress io.Writer
	// build identifies the build of the measured programs; warning is the reason
	// why the figures are not reliable, if they are not.
	build, warning string
	// broker is the address of a broker on this computer, for sections that need no others.
	broker string
	// closed is another address of that broker, where clients need a certificate.
	secured string

	shared *site
	inputs map[string]*input // of the calculator, by brokers and topic
}

// cache is the directory of files that later runs can use again.
const cache = ".weir/bench"

// note records a time and reports it.
func (l *lab) record(m *measurement, took time.Duration) {
	m.add(took)
	fmt.Fprintf(l.progress, "  %s: %s (load average %s)\n", m.work, seconds.format(took.Seconds()), loadAverage())
}

// loadAverage returns the load average of the last minute, as the kernel writes it.
func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	average, _, _ := strings.Cut(string(text), " ")
	return average
}

// site is three machines, and the two programs that install a cluster on them in turn.
type site struct {
	cluster
	project
	// rival is nil if Ansible is not available, for the reason in why, and before
	// invite is called.
	rival    *rival
	rivalErr error
	// pack is the packed release on this computer.
	pack string
	// installed tells that the last installation there was made by `ops up`.
	installed bool
}

// site returns the three machines, bare where no section has installed anything.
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
	if s.machines, err = makeMachines(ctx, filepath.Join(l.dir, "keys")); err != nil {
		return nil, err
	}
	if err := s.fetch(ctx); err != nil {
		return nil, err
	}
	l.shared = s
	return s, nil
}

// invite prepares the rivals, for sections that measure them.
func (l *lab) prepareAnsible(ctx context.Context, s *site) error {
	if s.rival != nil || s.rivalErr != nil {
		return nil
	}
	if err := s.prepareAnsible(ctx, l.dir); err != nil {
		return err
	}
	if s.rivalErr != nil {
		fmt.Fprintf(l.progress, "WITHOUT RIVALS: %v\n", s.rivalErr)
	}
	return nil
}

// fetch puts the release into the store, so that no measurement includes a download.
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

// invite prepares the rivals, here and on the machines. If they are not available,
// it records the reason for the sections.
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
			err = fmt.Errorf("%w: no Python on the machines: %w", errNoRival, err)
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

// up applies the config to the site's machines, and returns how long the whole
// command took. changes tells whether it must find something to do.
func (s *site) up(ctx context.Context, changes bool) (time.Duration, error) {
	if err := os.WriteFile(filepath.Join(s.project.dir, "Pulumi."+stack+".yaml"), []byte(s.config()), 0o644); err != nil {
		return 0, err
	}
	output, took, err := s.ops(ctx, "up", "--no-verify")
	if err != nil {
		return 0, err
	}
	if strings.Contains(output, nothingToChange) == changes {
		return 0, fmt.Errorf("want an ops up that changes something to be %t, it said:\n%s", changes, output)
	}
	s.installed = true
	return took, nil
}

// compared returns our rows, followed by the rivals' rows or by notes that say why
// those are missing.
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

// question returns the question for a look at the whole site.
func (s *site) checkRequest() (checkRequest, error) {
	all, err := s.components()
	return checkRequest{Components: all, Topic: s.topic(), Bootstrap: s.brokers().Bootstrap()}, err
}

// ensureInstalled returns a site with a cluster, for sections that begin with one.
func (l *lab) ensureInstalled(ctx context.Context) (*site, error) { return l.ensure(ctx, quickStart) }

// ensureServing returns a site for sections that measure a cluster at work: its virtual
// machines run as they do in production, as the options for a quick start keep them from
// compiling well.
func (l *lab) ensureServing(ctx context.Context) (*site, error) { return l.ensure(ctx, "") }

func (l *lab) ensure(ctx context.Context, jvmOptions string) (*site, error) {
	s, err := l.site(ctx)
	if err != nil || s.installed && s.jvmOptions == jvmOptions {
		return s, err
	}
	fmt.Fprintln(l.progress, "  install a cluster, which does not count")
	s.jvmOptions = jvmOptions
	_, err = s.up(ctx, true)
	return s, err
}

// versions returns notes that tell which versions were compared.
func (l *lab) versions(ctx context.Context) ([]string, error) {
	s := l.shared
	if s == nil {
		return nil, nil
	}
	java, err := s.machines[0].Exec(ctx, "sh", "-c", "java -version 2>&1 | head -n 1; ssh -V 2>&1")
	if err != nil {
		return nil, err
	}
	notes := []string{fmt.Sprintf("On the machines: Kafka and its ZooKeeper %s, %s.", kafka.DefaultVersion, strings.Join(lines(java), ", "))}
	if s.rival == nil {
		return notes, nil
	}
	rivals, err := s.rival.versions(ctx)
	return append(notes, "The rivals: "+rivals+"; pipelining, ControlPersist, no facts gathered."), err
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }
