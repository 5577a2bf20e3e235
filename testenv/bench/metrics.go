package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"weir/provision/monitoring"
)

const (
	// scrapeTarget is the target CPU time per scrape: 2% of the scrape interval.
	scrapeTarget = monitoring.DefaultInterval / 50
	// widePartitions is a realistic production partition count for a broker of this size.
	widePartitions = 2000
	// metricsRequests is the number of scrapes measured together, because a single one is too short to time.
	metricsRequests = 20
)

// measureMetrics measures the CPU cost of a metrics scrape on a broker with many partitions. It wipes the machines
// afterward, because replicating those partitions would slow down the brokers in all later sections.
func measureMetrics(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureServing(ctx)
	if err != nil {
		return findings{}, err
	}
	if err := os.WriteFile(filepath.Join(s.project.dir, "Pulumi."+stack+".yaml"), []byte(s.config()+"    monitoring: {}\n"), 0o644); err != nil {
		return findings{}, err
	}
	for _, command := range [][]string{
		{"up", "--yes", "--no-verify"},
		{"topic", "create", "wide", "--partitions", fmt.Sprint(widePartitions), "--replication-factor", "3", "--yes", "--slow", "5"},
		{"roll", "--yes"},
	} {
		if _, _, err := s.ops(ctx, command...); err != nil {
			return findings{}, err
		}
	}
	row := timing(fmt.Sprintf("Broker CPU time per Prometheus scrape (%d partitions, every %s)", widePartitions, monitoring.DefaultInterval), scrapeTarget)
	for range numRuns {
		took, err := s.scrapeCost(ctx)
		if err != nil {
			return findings{}, err
		}
		l.record(row, took)
	}
	return findings{rows: []*measurement{row}}, s.reset(ctx)
}

// cpuScript measures a broker first while idle and then while being scraped. For each phase it prints the CPU
// time and the elapsed time, in hundredths of a second.
const cpuScript = `systemctl stop weir-prometheus.service 2>/dev/null || true
pid=$(systemctl show --property=MainPID --value weir-kafka.service)
used() { sed 's/.*) //' "/proc/$pid/stat" | { read -r _ _ _ _ _ _ _ _ _ _ _ user system _; echo $((user + system)); }; }
now() { read -r up _ </proc/uptime; echo "${up%%.*}${up#*.}"; }
measure() { a=$(used) b=$(now); "$@"; echo "$(($(used) - a)) $(($(now) - b))"; }
ask() { i=0; while [ $i -lt %d ]; do
  bash -c 'exec 3<>/dev/tcp/%s/%d; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; grep -c ^kafka_server >/dev/null <&3' || exit 1
  i=$((i + 1)); done; }
ask # so that it is compiled
measure sleep 10
measure ask
`

// scrapeCost returns the CPU time that one scrape costs the first broker.
func (s *site) scrapeCost(ctx context.Context) (time.Duration, error) {
	m := s.machines[0]
	_, port := monitoring.AgentTarget("weir-kafka.service")
	output, err := m.Exec(ctx, "sh", "-ec", fmt.Sprintf(cpuScript, metricsRequests, m.Address, port))
	if err != nil {
		return 0, fmt.Errorf("%w\n%s", err, output)
	}
	var idle, idleFor, busy, busyFor float64
	if _, err := fmt.Sscan(output, &idle, &idleFor, &busy, &busyFor); err != nil || idleFor == 0 {
		return 0, fmt.Errorf("parse CPU time %q: %w", output, err)
	}
	return time.Duration((busy - idle/idleFor*busyFor) / metricsRequests * float64(10*time.Millisecond)), nil
}
