// Command bench benchmarks weir. It measures the binaries in bin/ and, in the same run and on the same
// machines, other tools that do the same work. It prints one table with the results and their targets.
//
// A missed target is shown in the table, but the exit code is still 0. The exit code is 1 only if the measured
// work itself fails. Results are only meaningful on an otherwise idle host, and bench warns if the host is
// busy. If a baseline tool is unavailable, for example because Python packages cannot be downloaded, its rows
// are omitted with a note.
//
// Run it from the root of a built checkout (`make build`) on a host with Docker. It leaves the baseline tools
// in .weir/bench, and with -write it updates the performance document.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	do := run
	if len(os.Args) == 2 && os.Args[1] == checkCommand {
		do = func(ctx context.Context, _ []string, _, _ io.Writer) error { return serveCheck(ctx, os.Stdin) }
	}
	if err := do(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// document is the file that -write updates.
const document = "docs/reference/performance.md"

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.SetOutput(stderr)
	rows := flags.String("rows", "all", "comma-separated list of sections to run: "+names(sections))
	write := flags.Bool("write", false, "write the results to "+document)
	resume := flags.Bool("resume", false, "reuse results measured with the same build in the last "+resumeMaxAge.String()+" and run only the remaining sections")
	switch err := flags.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return nil
	case err != nil:
		return err
	case flags.NArg() > 0:
		return errors.New("positional arguments are not accepted")
	}
	chosen, err := choose(sections, *rows)
	if err != nil {
		return err
	}
	here, err := inspectHost(ctx)
	if err != nil {
		return err
	}
	if warning := here.warning(); warning != "" {
		fmt.Fprintln(stderr, warning)
	}
	l := &lab{progress: stderr, warning: here.warning()}
	found, results, err := measure(ctx, chosen, l, *resume)
	if err != nil {
		return fmt.Errorf("%w\ncompleted sections were saved; continue with -resume (make bench RESUME=1)", err)
	}
	fmt.Fprint(stdout, formatResults(here, found, commandLine(*rows, *resume), time.Now()))
	if *write {
		return publish(document, here, results)
	}
	return nil
}

// commandLine returns the make command that corresponds to the given options.
func commandLine(rows string, resume bool) string {
	command := "make bench"
	if rows != "all" {
		command += " ROWS=" + rows
	}
	if resume {
		command += " RESUME=1"
	}
	return command
}

// section is a group of rows that can be selected by name.
type section struct {
	name    string
	measure func(context.Context, *lab) (findings, error)
}

// findings holds table rows and their notes.
type findings struct {
	rows  []*measurement
	notes []string
}

func (f *findings) add(more findings) {
	f.rows, f.notes = append(f.rows, more.rows...), append(f.notes, more.notes...)
}

// sections lists all benchmarks in table order. To add rows, write a function that returns them and register it
// here, and add its block to the document; ROWS=NAME runs only that section. The first four sections destroy their clusters before the next one
// starts, and the others share machines.
var sections = []section{
	{"ops", measureOps},
	{"topics", measureTopics},
	{"machines", measureMachines},
	{"testcluster", measureTestCluster},
	{"install", measureInstall},
	{"noop", measureNoop},
	{"roll", measureRoll},
	{"roll-zookeeper", measureZooKeeperRoll},
	{"distance", measureDistance},
	{"kraft", measureKRaft},
	{"migration", measureMigration},
	{"metrics", measureMetrics},
	{"producer", measureProducer},
	{"pages", measurePages},
	{"visitors", measureVisitors},
	{"recount", measureRecount},
	{"streams", measureStreams},
	{"spark", measureSpark},
	{"security", measureSecurity},
	{"groups", measureGroups},
	{"mirror", measureMirror},
	{"backup", measureBackup},
}

func names(all []section) string {
	var list []string
	for _, s := range all {
		list = append(list, s.name)
	}
	return strings.Join(list, ",")
}

// choose returns the sections named in a comma-separated list, in table order.
func choose(all []section, list string) ([]section, error) {
	if list == "all" {
		return all, nil
	}
	wanted := map[string]bool{}
	for name := range strings.SplitSeq(list, ",") {
		wanted[name] = true
	}
	var chosen []section
	for _, s := range all {
		if wanted[s.name] {
			chosen = append(chosen, s)
			delete(wanted, s.name)
		}
	}
	for name := range wanted {
		return nil, fmt.Errorf("unknown section %q; valid sections are %s", name, names(all))
	}
	return chosen, nil
}

// measure runs the sections in order and removes all machines at the end. Each section's results are saved for
// -resume.
func measure(ctx context.Context, chosen []section, l *lab, resume bool) (found findings, results []savedSection, err error) {
	if l.build, err = buildDigest(); err != nil {
		return found, results, err
	}
	if l.dir, err = os.MkdirTemp("", "weir-bench-"); err != nil {
		return found, results, err
	}
	defer os.RemoveAll(l.dir)
	if err := sweep(ctx); err != nil { // clean up after a killed run
		return found, results, err
	}
	defer func() { err = errors.Join(err, sweep(context.WithoutCancel(ctx))) }()
	var versions []string
	var reused []savedSection
	for _, s := range chosen {
		k, ok, err := load(cache, s.name, l.build, time.Now())
		if err != nil {
			return found, results, err
		}
		more := k.findings()
		if ok && resume {
			fmt.Fprintf(l.progress, "%s: reusing the results from %s\n", s.name, k.At.Format(time.TimeOnly))
			reused = append(reused, k)
		} else if more, k, err = l.measure(ctx, s); err != nil {
			return found, results, fmt.Errorf("%s: %w", s.name, err)
		}
		found.add(more)
		results = append(results, k)
		versions = append(versions, k.Versions...)
	}
	slices.Sort(versions)
	found.notes = append(slices.Compact(versions), found.notes...)
	if len(reused) > 0 {
		found.notes = append(found.notes, resumedNote(reused))
	}
	return found, results, nil
}

// measure runs one section and saves its results.
func (l *lab) measure(ctx context.Context, s section) (findings, savedSection, error) {
	start := time.Now()
	fmt.Fprintf(l.progress, "%s (load average %s)\n", s.name, loadAverage())
	found, err := s.measure(ctx, l)
	if err != nil {
		return found, savedSection{}, err
	}
	fmt.Fprintf(l.progress, "%s finished in %s\n", s.name, time.Since(start).Round(time.Second))
	k := savedSection{Section: s.name, At: time.Now(), Build: l.build, Warning: l.warning}
	k.put(found)
	if k.Versions, err = l.versions(ctx); err != nil {
		return found, k, err
	}
	return found, k, k.save(cache)
}
