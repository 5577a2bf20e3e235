package connect

import (
	"context"
	_ "embed"
	"fmt"
	"strings"

	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/systemd"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// The supervisor restarts failed tasks, which Connect never does, and reports their states to the node exporter.
// It is written in Java, because the REST API requires mutual TLS and the JVM is the only client that every
// worker's machine is known to have.
var (
	//go:embed Supervisor.java
	supervisorSource string
	//go:embed supervise.sh
	supervisorScript string
)

// metricsFile is where the node exporter's textfile collector finds the supervisor's metrics.
const metricsFile = raftcert.MetricsDir + "/weir-connect.prom"

const (
	supervisorService = `[Unit]
Description=Restart the failed tasks of the Kafka Connect worker

[Service]
Type=oneshot
ExecStart=%s
TimeoutStartSec=120
Nice=5
NoNewPrivileges=yes
SyslogLevel=notice
LogLevelMax=notice
`
	supervisorTimer = `[Unit]
Description=Check the tasks of the Kafka Connect worker

[Timer]
OnActiveSec=30
OnUnitInactiveSec=30
AccuracySec=1

[Install]
WantedBy=timers.target
`
)

// sourceFile returns a script or a Java source in the configuration directory.
func sourceFile(name, content string) machine.File {
	return machine.File{Path: dirs().ConfigDir + "/" + name, Owner: "root", Group: "root", Mode: 0o644, Content: content, NoDiff: true}
}

func public(path, content string) machine.File {
	return machine.File{Path: path, Owner: "root", Group: "root", Mode: 0o644, Content: content}
}

const supervisorScriptName = "supervise.sh"

// supervisorCommand returns the command that runs the supervisor's script in one of its modes.
func (s Spec) supervisorCommand(mode string, args ...string) []string {
	l := dirs()
	return append([]string{"/bin/sh", l.ConfigDir + "/" + supervisorScriptName, l.User, s.Release.Link(), l.ConfigDir, l.TempDir, mode}, args...)
}

// addSupervisor adds the supervisor's files and its timer. The worker does not watch them.
func (s Spec) addSupervisor(state *machine.State, on jvm.Node) {
	command := s.supervisorCommand("supervise", metricsFile, admittedFile, address.WithPort(on.Address, s.Port))
	timer := public(machine.UnitDir+"/"+Timer, supervisorTimer)
	state.Files = append(state.Files,
		sourceFile("Fence.java", fenceSource), sourceFile("Supervisor.java", supervisorSource), sourceFile(supervisorScriptName, supervisorScript),
		public(machine.UnitDir+"/"+supervisorUnit, fmt.Sprintf(supervisorService, systemd.CommandLine(command))), timer)
	state.Services = append(state.Services, machine.Service{Unit: Timer, Watches: []string{timer.Path}, Auxiliary: true})
}

// CheckSupervisor returns an error if the timer on a worker's machine is stopped, or if its last run failed.
func CheckSupervisor(ctx context.Context, r remote.Runner) error {
	text := fmt.Sprintf("systemctl is-active %s; systemctl show --property=Result --value %s\n", remote.Quote(Timer), remote.Quote(supervisorUnit))
	res, err := r.Run(ctx, remote.Script{Step: "inspect the Connect supervisor", Text: text, Limit: 1 << 10})
	if state := strings.Join(strings.Fields(string(res.Stdout)), ", "); err == nil && state != "active, success" {
		return fmt.Errorf("its timer and its last result are %s", remote.Plain(state))
	}
	return err
}
