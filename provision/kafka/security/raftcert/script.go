package raftcert

import (
	_ "embed"
	"fmt"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
)

const (
	// Unit is the service that records the loaded certificates before they are renewed, and exports the deadlines.
	// It is separate from the nodes' units, so that installing it restarts no node and covers those already running.
	Unit = "weir-kafka-raft-certificates.service"
	// MetricsDir is the directory for the node exporter's textfile collector. The collector logs an error on every
	// scrape if its directory is missing, and this one exists on every machine.
	MetricsDir = "/run"
	// ClientAuthFile, next to a node's properties file, means that the controllers ask for client certificates even if
	// those properties do not say so.
	ClientAuthFile = "raft-certificates.client-auth"

	runtimeDir  = "weir-kafka-raft"
	metricsFile = MetricsDir + "/" + runtimeDir + ".prom"
	// interval separates two runs of the recorder. A store that is replaced sooner after a start stays unknown.
	interval = 15 * time.Second
)

//go:embed report.sh
var functions string

// Script returns a read-only shell command that prints a line for each node that runs with TLS on its controller
// listener. It must run as root, and works without the recorder.
func Script(nodes []Node) string { return script(nodes, false) }

// Prelude returns the variables and shell functions of [Script], for a subshell. With save, they record their results.
func Prelude(save bool) string {
	overdue := certificate.OverdueThreshold()
	return fmt.Sprintf("set +eu\nrecords=/run/%s save=%s client_auth_file=%s overdue_divisor=%d overdue_max=%d\n%s\n",
		runtimeDir, map[bool]string{true: "yes"}[save], ClientAuthFile, overdue.Divisor, overdue.Max/time.Second, functions)
}

func script(nodes []Node, save bool) string {
	text := "(\n" + Prelude(save)
	for _, n := range nodes {
		text += "report " + remote.QuoteAll(n.Unit, n.Config) + " 2>/dev/null\n"
	}
	return text + ")"
}

// LoadedFunction defines the shell function raft_loaded DIR UNIT..., which writes the recorded certificates of each
// running node to DIR/UNIT.cas (its trust store) and DIR/UNIT.chain (its key store): base64 DER, one per line.
// It writes no file for a store that is unknown.
const LoadedFunction = `raft_loaded() (
  dir=$1
  shift
  for unit; do
    if systemctl is-active --quiet "$unit" 2>/dev/null; then
      for kind in cas chain; do
        record=$(cat "/run/` + runtimeDir + `/$unit.loaded-$kind" 2>/dev/null) || continue
        printf '%s\n' "$record" | {
          read -r invocation
          if [ "$invocation" = "$(systemctl show --property=InvocationID --value "$unit")" ]; then cat >"$dir/$unit.$kind"; else cat >/dev/null; fi
        }
      done
    fi
  done
)
`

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
