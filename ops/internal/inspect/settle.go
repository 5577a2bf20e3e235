package inspect

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/network"
	"weir/provision/remote/timeout"
)

// settleTimeout bounds the wait for a cluster to become healthy after a change. Jobs must restore their state
// first, and a Java tool can take 20 s just to start on a busy host.
const settleTimeout = 90 * time.Second

// SettleTimeout returns how long c may take to become healthy after a change.
func SettleTimeout(c inventory.Cluster) time.Duration {
	limit := settleTimeout
	for _, j := range c.Jobs {
		if jobs := components.JobsOf(j.Kind); jobs != nil {
			limit = max(limit, jobs.SettleTimeout)
		}
	}
	return limit
}

// VerifySettled verifies a cluster after an up and prints the report. It elects preferred leaders and retries
// failed checks until they pass or wait has elapsed. A cluster whose servers are still starting, or whose checks did not
// complete, always gets its [SettleTimeout].
// done lists the next steps that the caller has just performed.
func VerifySettled(ctx context.Context, a *app.App, cluster inventory.Cluster, wait time.Duration, done ...string) (report.Report, error) {
	found, err := settle(ctx, cluster, a.Connection(), nil, wait, a.Console.Note)
	if err == nil {
		found = found.After(done...)
		_, err = commands{a}.report(found, "table")
	}
	return found, err
}

// VerifyForPulumi is like [VerifySettled] after a change, for the provider.
func VerifyForPulumi(
	ctx context.Context, n *network.Network, cluster inventory.Cluster, logins map[string]adminapi.Login,
	removedJobs []string, note func(string),
) (string, bool, error) {
	options := opsconn.Options{Network: n}
	options.Logins = func(context.Context) (map[string]adminapi.Login, error) { return logins, nil }
	found, err := settle(ctx, cluster, options, removedJobs, SettleTimeout(cluster), note)
	if err != nil {
		return "", false, err
	}
	var text strings.Builder
	err = report.WriteTable(&text, found.After(report.Up, report.Repair), table.Style{})
	return strings.TrimSpace(text.String()), found.ExitCode() == exit.OK, err
}

func settle(
	ctx context.Context, cluster inventory.Cluster, options opsconn.Options, removedJobs []string,
	wait time.Duration, note func(string),
) (report.Report, error) {
	session, err := opsconn.Open(ctx, cluster, options)
	if err != nil {
		return report.Report{}, err
	}
	defer session.Close()
	end := time.Now().Add(timeout.Scaled(ctx, wait))
	checks := verify.Options{Crashes: &verify.CrashHistory{}, AfterChange: true, RemovedJobs: removedJobs}
	found := verify.Run(ctx, session, checks)
	if wait == 0 && (found.Incomplete() || found.MayRecover() && isStarting(status.Collect(ctx, session))) {
		end = time.Now().Add(timeout.Scaled(ctx, SettleTimeout(cluster)))
	}
	var announced []string
	for (found.ExitCode() == exit.Unhealthy && found.MayRecover() || found.Incomplete()) && ctx.Err() == nil {
		moved := slices.Contains(found.Unhealthy(), verify.Topics) && electPreferredLeaders(ctx, session) == nil
		expired := time.Now().After(end)
		if expired && !moved {
			break
		}
		retry := found.Unhealthy()
		if expired {
			retry = []string{verify.Topics}
		} else if !slices.Equal(retry, announced) {
			announced = retry
			note("not healthy yet; retrying checks: " + strings.Join(retry, ", "))
		}
		if !expired && timeout.Pause(ctx, settlePause) != nil {
			break
		}
		// A check that timed out may just be slow, so give it the rest of the timeout.
		checks.Timeout = max(timeout.Scaled(ctx, verify.RunLimit), time.Until(end))
		// The machines are always checked again, because a service may start crashing during the retries.
		checks.Only = append(slices.Clone(retry), verify.Machines)
		found = found.With(verify.Run(ctx, session, checks))
		// One retry is enough for a topic's new settings to reach the brokers. A repair keeps manual ones.
		if expired || found.HasOnly(report.TopicDrift) {
			break
		}
	}
	if ctx.Err() != nil {
		return found, app.ErrUnverified
	}
	return found, nil
}

// isStarting reports whether a server has just started, and waiting may make the cluster healthy.
func isStarting(s status.Status) bool {
	return len(s.Starting()) > 0 && !slices.ContainsFunc(s.Machines, func(m status.Machine) bool { return !m.Reachable })
}

// settlePause is the delay between retries, needed because a check may fail immediately.
const settlePause = 2 * time.Second

// electPreferredLeaders runs a preferred leader election. Kafka does this automatically only minutes after a
// broker returns, and never for a small imbalance.
func electPreferredLeaders(ctx context.Context, session *opsconn.Session) error {
	declared := session.Cluster.Kafka
	version, known := kafka.LookUp(declared.Version)
	if !known {
		return fmt.Errorf("unknown Kafka version %s", declared.Version)
	}
	admin, err := session.KafkaAdmin(version)
	if err != nil {
		return err
	}
	defer admin.Close()
	ctx, cancel := timeout.Limit(ctx, electionTimeout)
	defer cancel()
	return safety.ElectPreferred(ctx, admin)
}

// electionTimeout bounds a leader election, which takes the controller tens of milliseconds.
const electionTimeout = 10 * time.Second
