package preflight

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/remote/timeout"
)

// healthy returns a fake machine that passes all checks.
func healthy(name, address string) *remotetest.Runner {
	return remotetest.New(name).
		On(remotetest.Step("login"), remotetest.Stdout("")).
		On(remotetest.Step("observe"), remotetest.Stdout("@facts\nID\tdebian\narch\tx86_64\nsystemd\tyes\npackages\tapt-get\n@packages\nopenjdk-17-jre-headless\tprovided\n@end\n")).
		On(remotetest.Step("reach"), remotetest.Stdout("tried\n10.0.0.1:9092\n10.0.0.2:9092\n")).
		On(remotetest.Step("preflight"), func(remote.Script, []byte) (remote.Result, error) {
			return remote.Result{Stdout: []byte("clock\t" + clock() + "\nmemory\tMemTotal:\t16777216\njava\t/usr/bin/java\t17.0.13\naddress\t" + address + "\nend\n")}, nil
		})
}

// clock returns the current time in the format of date +%s.%N.
func clock() string {
	t := time.Now()
	return fmt.Sprintf("%d.%09d", t.Unix(), t.Nanosecond())
}

func run(t *testing.T, o Options, subjects []Subject, machines ...*remotetest.Runner) Report {
	t.Helper()
	connect := func(h remote.Host) remote.Runner {
		for _, m := range machines {
			if m.Machine() == h.Name {
				return m
			}
		}
		t.Fatalf("no machine %s", h.Name)
		return nil
	}
	return Run(t.Context(), connect, "test", subjects, o)
}

func two() []Subject {
	return []Subject{broker("db-1", "10.0.0.1", "10.0.0.2"), broker("db-2", "10.0.0.2", "10.0.0.1")}
}

func TestRun_HealthyMachinesPass(t *testing.T) {
	a, b := healthy("db-1", "10.0.0.1"), healthy("db-2", "10.0.0.2")
	r := run(t, Options{}, two(), a, b)
	if !r.Fit || r.Err() != nil || len(r.Checks) != len(checks) || r.Cluster != "test" || r.Started.IsZero() {
		t.Errorf("got %+v", r)
	}
	for _, m := range []*remotetest.Runner{a, b} {
		for _, s := range m.Scripts() {
			if s.Step == "package lookup" {
				t.Errorf("%s was asked for packages, and has a java", m.Machine())
			}
		}
	}
}

func TestRun_ScalesTimeoutsBySlowFactor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		given := map[float64]time.Duration{}
		for _, factor := range []float64{1, 3} {
			_ = Run(timeout.With(t.Context(), factor), func(h remote.Host) remote.Runner {
				return deadline{h.Name, func(left time.Duration) { given[factor] = left }}
			}, "test", two()[:1], Options{})
		}
		if given[1] != loginTimeout || given[3] != 3*loginTimeout {
			t.Errorf("a machine has %s to let us in, and %s where it may take 3 times as long; want 15s and 45s", given[1], given[3])
		}
	})
}

// deadline is a fake machine that reports the time left on the context and then fails.
type deadline struct {
	name   string
	report func(time.Duration)
}

func (d deadline) Machine() string { return d.name }

func (d deadline) Run(ctx context.Context, _ remote.Script) (remote.Result, error) {
	until, _ := ctx.Deadline()
	d.report(time.Until(until))
	return remote.Result{}, errors.New("nobody is let in")
}

func TestRun_SkipsDisabledCheck(t *testing.T) {
	subjects := two()
	subjects[1].States[1].Requires.Heap = 64 << 30
	machines := []*remotetest.Runner{healthy("db-1", "10.0.0.1"), healthy("db-2", "10.0.0.2")}
	if r := run(t, Options{}, subjects, machines...); r.Fit {
		t.Errorf("got %+v, want a heap refused that is larger than the memory", r)
	}
	r := run(t, Options{Skip: []string{"memory"}}, subjects, machines...)
	for _, c := range r.Checks {
		if c.Name == "memory" && (c.Outcome != Skipped || len(c.Findings) > 0 || !r.Fit) {
			t.Errorf("got %+v, fit %v; want it skipped", c, r.Fit)
		}
	}
}

func TestRun_UnreachableMachineYieldsOneFinding(t *testing.T) {
	off := remotetest.New("db-2").On(remotetest.Any(), remotetest.Unreachable(errors.New("no route")))
	r := run(t, Options{}, two(), healthy("db-1", "10.0.0.1"), off)
	refusals := r.Findings(Refuse)
	if len(refusals) != 1 || refusals[0].Machine != "db-2" || refusals[0].Found != "unreachable: no route" || refusals[0].Evidence != "192.0.2.1:22" {
		t.Errorf("got %+v, want that db-2 is unreachable", refusals)
	}
	if len(off.Scripts()) != 1 {
		t.Errorf("it was asked %d times, once it was known to be away", len(off.Scripts()))
	}
	var connect *remote.ConnectError
	if !r.OnlyUnreachable() || !errors.As(r.Err(), &connect) {
		t.Errorf("reached %v, error %v; want the error of the connection, and nothing against the other machine", r.OnlyUnreachable(), r.Err())
	}
}

func TestRun_IgnoresMissingContainer(t *testing.T) {
	subjects := two()
	subjects[0].Made, subjects[1].Made = true, true
	off := func(name string) *remotetest.Runner {
		return remotetest.New(name).On(remotetest.Any(), remotetest.Unreachable(errors.New("no route")))
	}
	r := run(t, Options{}, subjects, off("db-1"), off("db-2"))
	if !r.Fit || len(r.Findings(Advise)) > 0 {
		t.Errorf("got %+v, want nothing: up makes them", r.Checks)
	}
}

func TestRun_ReusesMachineRefusalMessages(t *testing.T) {
	m := remotetest.New("db-1").On(remotetest.Step("observe"), remotetest.Stdout(
		"@facts\nID\tdebian\narch\taarch64\npackages\tapt-get\n@services\nId=weir-kafka.service\nActiveState=inactive\n@listeners\n"+
			`LISTEN 0 50 *:9092 *:* users:(("nginx",pid=71,fd=5))`+"\n@places\n"+dataDir+"\t/var\n@space\n/var\t256\t4096\n@end\n")).
		On(remotetest.Step("package lookup"), remotetest.Stdout("cannot\nE: Unable to locate package\n"))
	rest := healthy("db-1", "10.0.0.1")
	subject := broker("db-1", "10.0.0.1")
	connect := func(remote.Host) remote.Runner { return stepOverride{m, "observe, package lookup", rest} }
	r := Run(t.Context(), connect, "test", []Subject{subject}, Options{})
	var refusal *machine.Refusal
	if !errors.As(r.Err(), &refusal) || r.OnlyUnreachable() {
		t.Fatalf("got %v, want a refusal", r.Err())
	}
	is, err := machine.Observe(t.Context(), m, subject.combinedState())
	if err != nil {
		t.Fatal(err)
	}
	for _, reason := range machine.Refuse("db-1", subject.combinedState(), is).(*machine.Refusal).Reasons {
		if !strings.Contains(r.Err().Error(), reason.String()) {
			t.Errorf("%s is not said as package machine does:\n%v", reason, r.Err())
		}
	}
	for _, part := range []string{"systemd", "arm64", "port 9092", "nginx (pid 71)", "1 MiB free"} {
		if !strings.Contains(r.Err().Error(), part) {
			t.Errorf("want %q in %v", part, r.Err())
		}
	}
}

func TestRun_LimitsOutputSize(t *testing.T) {
	loud := remotetest.New("db-1").
		On(remotetest.Step("preflight"), remotetest.Stdout(strings.Repeat("mount\tx\n", maxProbeBytes/8+1)))
	rest := healthy("db-1", "10.0.0.1")
	connect := func(remote.Host) remote.Runner { return stepOverride{loud, "preflight", rest} }
	r := Run(t.Context(), connect, "test", []Subject{broker("db-1", "10.0.0.1")}, Options{})
	if refusals := r.Findings(Refuse); len(refusals) != 1 || !strings.Contains(refusals[0].Found, fmt.Sprintf("exceeds %d bytes", maxProbeBytes)) {
		t.Errorf("got %+v, want that the answer is too long", refusals)
	}
}

// stepOverride runs the listed steps on its own Runner and all other steps on other.
type stepOverride struct {
	*remotetest.Runner
	steps string
	other *remotetest.Runner
}

func (i stepOverride) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if strings.Contains(i.steps, s.Step) {
		return i.Runner.Run(ctx, s)
	}
	return i.other.Run(ctx, s)
}

// This test uses a real shell behind a real SSH server.
func TestRun_WarnsAboutLoginShellOutput(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{Name: "db-1", Startup: "echo Welcome to db-1"})
	client := remotetest.Dial(t, server)
	subject := broker("db-1", "127.0.0.1")
	subject.Host.User = "anna"
	r := Run(t.Context(), func(remote.Host) remote.Runner { return client }, "test", []Subject{subject}, Options{})
	ssh := r.Checks[0]
	if ssh.Outcome != Advised || len(ssh.Findings) != 1 || !strings.Contains(ssh.Findings[0].Found, `the login shell of anna prints "Welcome to db-1" before each command`) {
		t.Errorf("got %+v, want that the shell's words are named", ssh)
	}
	for _, c := range r.Checks {
		if c.Name == machine.CheckArchitecture && c.Outcome == OK && len(c.Evidence) == 0 {
			t.Errorf("got %+v, want that the machine was understood", c)
		}
	}
}
