package supportbundle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/infra/stack/include"
	"weir/ops/internal/inspect/runs"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/machines/logs"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/workstation/runlog"
)

const (
	// machineTimeout bounds collecting system information and config files from one machine.
	machineTimeout = 20 * time.Second
	// machineLimit is the maximum size of one machine's output in bytes, which is mostly config files and a
	// process list.
	machineLimit = 8 << 20
	// logLines is the number of recent log lines collected per machine. That covers hours on a healthy cluster
	// and minutes on a failing one.
	logLines = 5000
	// runsKept is the number of recent run logs to include.
	runsKept = 10
)

// Source specifies where the contents of a bundle come from.
type Source struct {
	Session *opsconn.Session
	// Version is the version of ops.
	Version string
	// StackFile is the path of the stack file, or empty if there is none.
	StackFile string
	Runs      runlog.Dir
	// Verify includes a verify report, which produces messages to the cluster.
	Verify bool
}

// Collect adds everything that it can collect to the archive. It returns only errors from writing the archive;
// collection failures are recorded as missing.
func Collect(ctx context.Context, a *Archive, s Source) error {
	c := s.Session.Cluster
	var wg sync.WaitGroup
	var st status.Status
	var entries []logs.Entry
	var report *report.Report
	var failures []logs.Failure
	machines := make([]machineData, len(c.Machines))
	wg.Go(func() { st = status.Collect(ctx, s.Session) })
	wg.Go(func() {
		names := []string{}
		for _, m := range c.Machines {
			names = append(names, m.Name)
		}
		entries, _, failures = logs.Read(ctx, s.Session, logs.Query{
			Machines: names, Lines: logLines, Units: func(m string) []string { return logs.Declared(c, m, "") },
		})
	})
	if s.Verify {
		wg.Go(func() {
			r := verify.Run(ctx, s.Session, verify.Options{})
			report = &r
		})
	}
	for i, m := range c.Machines {
		wg.Go(func() { machines[i] = collectMachine(ctx, s.Session, m.Name) })
	}
	wg.Wait()
	for _, m := range machines { // before any file is added
		a.AddSecrets(m.secrets...)
	}
	public, _ := c.WithoutSecrets()
	errs := []error{
		a.Add("versions.txt", s.versions()),
		a.AddJSON("inventory.json", public),
		s.stackFile(a),
		s.runs(a),
	}
	errs = append(errs, a.AddJSON("status.json", st), a.journals(c, entries, failures))
	if report != nil {
		errs = append(errs, a.AddJSON("verify.json", report))
	}
	for i, m := range c.Machines {
		if err := machines[i].err; err != nil {
			a.RecordMissing("files from machine "+m.Name, err)
			continue
		}
		errs = append(errs, a.Add("machines/"+m.Name+".txt", machines[i].text))
	}
	return errors.Join(append(errs, s.metrics(ctx, a))...)
}

func (s Source) versions() string {
	k := "none"
	if s.Session.Cluster.Kafka != nil {
		k = s.Session.Cluster.Kafka.Version
	}
	return fmt.Sprintf("ops %s\nkafka %s\ncluster %s\n", s.Version, k, s.Session.Cluster.Name)
}

func (s Source) stackFile(a *Archive) error {
	if s.StackFile == "" {
		return nil
	}
	text, err := os.ReadFile(s.StackFile)
	if err != nil {
		a.RecordMissing("stack file", err)
		return nil
	}
	errs := []error{a.Add("stack.yaml", withoutSecure(string(text)))}
	_, included, err := include.Flatten(text, include.Dir(filepath.Dir(s.StackFile)))
	if err != nil {
		a.RecordMissing("included files", err)
	}
	for _, file := range included {
		errs = append(errs, a.Add("included/"+file.Name, withoutSecure(string(file.Text))))
	}
	return errors.Join(errs...)
}

// withoutSecure removes the encrypted values from a stack file, because their passphrase could be brute-forced.
func withoutSecure(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if key, _, ok := strings.Cut(line, "secure:"); ok {
			line = key + "secure: " + hidden + "\n"
		}
		out.WriteString(line)
	}
	return out.String()
}

func (s Source) runs(a *Archive) error {
	list, err := s.Runs.Runs()
	if err != nil {
		a.RecordMissing("run logs", err)
		return nil
	}
	errs := []error{a.AddJSON("runs.json", list)}
	for _, r := range list[:min(runsKept, len(list))] {
		run, entries, err := s.Runs.Find(r.ID)
		if err != nil {
			a.RecordMissing("log of run "+r.ID, err)
			continue
		}
		errs = append(errs, a.AddJSON("runs/"+r.ID+".json", runs.Detail{Run: run, Entries: entries}))
	}
	return errors.Join(errs...)
}

// journals adds one log file per service and machine.
func (a *Archive) journals(c inventory.Cluster, entries []logs.Entry, failures []logs.Failure) error {
	texts := map[string]*strings.Builder{}
	for _, e := range entries {
		name := "logs/" + e.Machine + "/" + strings.NewReplacer("/", "_").Replace(e.Unit) + ".log"
		if texts[name] == nil {
			texts[name] = &strings.Builder{}
		}
		fmt.Fprintf(texts[name], "%s %s\n", e.At.Format("2006-01-02T15:04:05.000Z"), e.Message)
	}
	var errs []error
	names := make([]string, 0, len(texts))
	for name := range texts {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		errs = append(errs, a.Add(name, texts[name].String()))
	}
	for _, f := range failures {
		a.RecordMissing("logs from machine "+f.Machine, f.Err)
	}
	return errors.Join(errs...)
}

// metrics adds each job's metrics as name-value pairs.
func (s Source) metrics(ctx context.Context, a *Archive) error {
	var errs []error
	for _, j := range s.Session.Cluster.Jobs {
		if j.MetricsAddress == "" {
			continue
		}
		m, err := s.Session.Metrics(ctx, j.Machine, j.MetricsAddress)
		if err != nil {
			a.RecordMissing("metrics of job "+j.Name, err)
			continue
		}
		errs = append(errs, a.AddJSON("metrics/"+j.Name+".json", m))
	}
	return errors.Join(errs...)
}
