package raftcert

import (
	_ "embed"
	"fmt"
	"time"

	"weir/provision/certificate"
	"weir/provision/remote"
)

const (
	// Unit is the service that records the loaded certificates before they are renewed, and exports the deadlines.
	// It is separate from the nodes' units, so that installing it restarts no node and covers those already running.
	Unit = "weir-kafka-raft-certificates.service"
	// MetricsDir is the directory for the node exporter's textfile collector. The collector logs an error on every
	// scrape if its directory is missing, and this one exists on every machine.
	MetricsDir = "/run"

	runtimeDir  = "weir-kafka-raft"
	metricsFile = MetricsDir + "/" + runtimeDir + ".prom"
	// interval separates two runs of the recorder. A store that is replaced sooner after a start gets an estimated deadline.
	interval = 15 * time.Second
)

//go:embed report.sh
var functions string

// Script returns a read-only shell command that prints a line for each node that runs with TLS on its controller
// listener. It must run as root, and works without the recorder.
func Script(nodes []Node) string { return script(nodes, false) }

func script(nodes []Node, save bool) string {
	overdue := certificate.OverdueThreshold()
	text := fmt.Sprintf("(\nset +eu\nrecords=/run/%s save=%s overdue_divisor=%d overdue_max=%d\n%s\n",
		runtimeDir, map[bool]string{true: "yes"}[save], overdue.Divisor, overdue.Max/time.Second, functions)
	for _, n := range nodes {
		text += "report " + remote.QuoteAll(n.Unit, n.Config) + " 2>/dev/null\n"
	}
	return text + ")"
}

// Recorder returns the script that [Unit] runs.
func Recorder(nodes []Node) string {
	return `#!/bin/sh
# Managed by weir; manual changes are overwritten.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
` + script(nodes, true) + ` | awk -F '\t' '
  function gauge(name, value) { printf "weir_raft_%s{unit=\"%s\"} %s\n", name, $1, value }
  $4 > 0 { gauge("certificate_start_timestamp_seconds", $3); gauge("certificate_end_timestamp_seconds", $4) }
  { gauge("truststore_changed", $6) }' | sort >` + metricsFile + `.$$
mv -f ` + metricsFile + `.$$ ` + metricsFile + "\n"
}

// UnitFile returns the content of [Unit] for a recorder at this path. ExecStartPre completes the first record before
// the rest of a change can replace a store.
func UnitFile(recorder string) string {
	return fmt.Sprintf(`[Unit]
Description=Records the certificates that Kafka's Raft client loaded
StartLimitIntervalSec=0

[Service]
RuntimeDirectory=%[2]s
RuntimeDirectoryMode=0700
RuntimeDirectoryPreserve=restart
ExecStartPre=-%[1]s
ExecStart=/bin/sh -c 'while sleep %[3]d; do %[1]s; done'
ExecStopPost=/bin/rm -f %[4]s
Restart=always
RestartSec=%[3]d
NoNewPrivileges=yes

[Install]
WantedBy=multi-user.target
`, recorder, runtimeDir, interval/time.Second, metricsFile)
}
