package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// scripted is a machine that runs scripts and forwards no connections.
type scripted struct {
	remote.Runner
	remotetest.Network
}

// hanging is a machine on which no script ends.
type hanging struct{ remote.Runner }

func (hanging) Run(ctx context.Context, _ remote.Script) (remote.Result, error) {
	<-ctx.Done()
	return remote.Result{}, context.Cause(ctx)
}

func respondWith(r remotetest.Responder) remote.Runner {
	return remotetest.New("node").On(remotetest.Any(), r)
}

// runPart runs a check on a cluster that was healthy when it was observed. Further Kafka requests fail, and on runs the scripts.
func runPart(t *testing.T, on remote.Runner, o Options, damage func(*observed), run func(context.Context, *checker, *recorder)) report.Report {
	cluster := article()
	cluster.Topics = nil
	cluster.Kafka.Listeners = []inventory.Listener{{Name: "PLAINTEXT", Protocol: "PLAINTEXT", Port: 9092}, {Name: "CONTROLLER", Protocol: "SSL", Port: 9093}}
	s, err := opsconn.Open(t.Context(), cluster, opsconn.Options{
		Network: networktest.New(t),
		Direct:  remotetest.Network{},
		Connect: func(context.Context, remote.Host) (opsconn.Connection, error) { return scripted{Runner: on}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c, cancel := newChecker(t.Context(), s, o)
	defer cancel()
	seen := healthy()
	if damage != nil {
		damage(&seen)
	}
	_, _ = c.machines.since(c.ctx, time.Time{}, func() []status.Machine { return seen.states })
	_, _ = c.brokers.since(c.ctx, time.Time{}, func() clusterMetadata { return clusterMetadata{kafka: seen.kafka} })
	for _, m := range cluster.Machines {
		c.responders.broker(m.Name)
	}
	part := check{name: "part", of: ofMachines, limit: RunLimit, run: run}
	found := report.Report{Checks: []report.Result{part.do(c.ctx, c)}}
	c.markUnknown(found.Checks)
	found.Conclude()
	return found
}

func TestChecks_UnknownIfAPartCannotRun(t *testing.T) {
	failing := respondWith(remotetest.Exit(1, "cannot fork"))
	querySettings := func(_ context.Context, c *checker, r *recorder) {
		r.fail(c.querySettings(clusterMetadata{kafka: healthy().kafka}).unchecked...)
	}
	for _, tt := range []struct {
		what   string
		on     remote.Runner
		damage func(*observed)
		run    func(context.Context, *checker, *recorder)
	}{
		{"the key stores: no result", hanging{failing}, nil, checkKeyStores},
		{"the key stores: the Java runtime", respondWith(remotetest.Stdout("unsupported\nend\n")), nil, checkKeyStores},
		{"the ACLs", failing, nil, func(ctx context.Context, c *checker, r *recorder) { c.checkUndeclaredACLs(ctx, r, nil) }},
		{"the mounts", failing, nil, func(_ context.Context, _ *checker, r *recorder) {
			evalMounts([]status.Machine{{Name: "node1", DataDirs: []string{"/data"}}}, r)
		}},
		{"the Raft certificates", failing, nil, func(ctx context.Context, c *checker, r *recorder) { c.raftCertificates(ctx, r) }},
		{"the connections", respondWith(remotetest.Stdout("")), nil, connections},
		{"min.insync.replicas", failing, nil, checkPartitions},
		{"the broker's settings", failing, nil, querySettings},
		{"for reassignments", failing, nil, querySettings},
		{"the system clock", failing, nil, checkClock},
		{"the brokers' clocks", failing, nil, checkClock},
		{"the limits", failing, func(o *observed) { o.states[0].Services[1].Process = nil }, checkLimits},
		{"the node's version", failing, func(o *observed) { o.states[0] = status.Machine{Name: "node1", Err: errors.New("cannot fork")} }, checkBrokers},
	} {
		t.Run(tt.what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got := runPart(t, tt.on, Options{}, tt.damage, tt.run)
				if !got.Incomplete() || got.ExitCode() != exit.Failed || !strings.Contains(fmt.Sprint(got.Checks[0].Findings), "cannot check "+tt.what) {
					t.Errorf("got %+v, want an unknown check and exit code 1", got)
				}
			})
		})
	}
}

func connections(ctx context.Context, c *checker, r *recorder) { c.checkConnections(ctx, r) }

func TestMissingTool_DoesNotFailUpdate(t *testing.T) {
	got := runPart(t, respondWith(remotetest.Stdout("")), Options{AfterChange: true}, nil, connections)
	if !got.Healthy || len(got.Checks[0].Warnings) != 3 {
		t.Errorf("got %+v, want a warning for each machine", got)
	}
}

func TestAssess_AgreesWithRunAndSkipsActiveChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		observed, checks := Assess(t.Context(), dead(t), Options{}, 0)
		if got, want := observed.Health, Run(t.Context(), dead(t), Options{}).Health(); got.State != want.State || got.Summary != want.Summary {
			t.Errorf("got %+v, want %+v", got, want)
		}
		var skipped []string
		for _, c := range checks.Checks {
			if c.Outcome == report.Skipped {
				skipped = append(skipped, c.Name)
			}
		}
		if want := skippedInStatus(article(), false); !slices.Equal(skipped, want) {
			t.Errorf("skipped %v, want %v", skipped, want)
		}
	})
}

func TestAssess_ProbesEachMachineOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var probes atomic.Int32
		c := article()
		s, err := opsconn.Open(t.Context(), c, opsconn.Options{
			Network: networktest.New(t),
			Direct:  remotetest.Network{},
			Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
				return scripted{Runner: countingProbes{respondWith(remotetest.Exit(1, "cannot fork")), &probes}}, nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		observed, checks := Assess(t.Context(), s, Options{}, 0)
		if got := int(probes.Load()); got != len(c.Machines) {
			t.Errorf("got %d probes of %d machines", got, len(c.Machines))
		}
		if shown, found := observed.Machines[0].Error, checks.Checks[0].Findings[0].Found; shown != found || !strings.Contains(shown, "cannot fork") {
			t.Errorf("the status shows %q, and the check found %q; want the script's error in both", shown, found)
		}
	})
}

// countingProbes counts the scripts that inspect units or mounts, except for the scans of files.
type countingProbes struct {
	remote.Runner
	count *atomic.Int32
}

func (c countingProbes) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if strings.Contains(s.Text, "ActiveState") && s.Step != "read ZooKeeper's files" && s.Step != "inspect the node's files" || strings.Contains(s.Text, "inspect_mounts") {
		c.count.Add(1)
	}
	return c.Runner.Run(ctx, s)
}

func TestCheckAccess_AnonymousAccessIsNeverHealthy(t *testing.T) {
	run := func(ctx context.Context, c *checker, r *recorder) {
		c.cluster.Kafka.TLS = &inventory.TLS{PasswordsPort: 9095, Open: true}
		if !slices.Contains(skippedInStatus(c.cluster, false), "access") {
			checkAccess(ctx, c, r)
		}
	}
	const want = "unauthenticated clients are still accepted"
	for _, afterChange := range []bool{false, true} {
		got := runPart(t, nil, Options{AfterChange: afterChange}, nil, run)
		if got.ExitCode() != exit.Unhealthy || !strings.Contains(got.Reasons(), want) || got.MayRecover() {
			t.Errorf("after an update: %t: got %+v, want the lasting failure %q", afterChange, got, want)
		}
	}
}

func TestChecks_WarnOnlyAfterAnUpdate(t *testing.T) {
	for want, run := range map[string]func(context.Context, *checker, *recorder){
		"weir-prometheus.service is declared but not running": func(_ context.Context, _ *checker, r *recorder) {
			r.fail(evalOptional(status.Machine{Name: "node1", Services: []status.Service{{Unit: "weir-prometheus.service", Active: "inactive", Optional: true}}})...)
		},
	} {
		if got := runPart(t, nil, Options{}, nil, run); got.ExitCode() != exit.Unhealthy || !strings.Contains(got.Reasons(), want) {
			t.Errorf("got %+v, want the failure %q", got, want)
		}
		if got := runPart(t, nil, Options{AfterChange: true}, nil, run); !got.Healthy || !strings.Contains(fmt.Sprint(got.Checks[0].Warnings), want) {
			t.Errorf("after an update: got %+v, want the warning %q", got, want)
		}
	}
}
