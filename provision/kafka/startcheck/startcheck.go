// Package startcheck keeps a node that systemd starts from leading with incomplete data. It installs the check that runs on the
// machine before every start, and reads what that check has recorded.
//
// After all brokers have crashed, Kafka elects leaders without comparing their logs, and the followers truncate to match:
//
//   - With ZooKeeper, the first broker to register becomes the controller, and removes all others from the ISRs
//     (ZkReplicaStateMachine.doRemoveReplicasFromIsr, 3.9).
//   - A new KRaft controller gives each broker a session, and fences them one by one (ClusterControlManager.activate). Without
//     eligible leader replicas, the last one stays in the ISR, and the partition waits for it.
//   - With eligible leader replicas, each unclean registration removes a broker from them. Once none is left, the partition waits for its
//     last known leader, which is again the broker that was fenced last (PartitionChangeBuilder.canElectLastKnownLeader, 4.3).
//
// A delay is therefore enough only with ZooKeeper. The check waits until the broker is neither in the ISR nor the last known leader
// of its incomplete replicas, and elects the best other replica of a partition that waits for it.
//
// A short replica can still come to lead, for example after the bounded wait. Before a broker starts, the check
// therefore asks the running leaders where its logs diverge (Leaders), and saves the committed records that it is about
// to truncate (Rescue). Electing the returning replica instead would erase whatever producers have written since.
//
// The Java part has one class for each decision. Replica defines a complete log, Comparison decides on an election, and
// Wait maps the other nodes' Situation to a deadline. testdata/Rules.java tests them without a cluster.
//
// The check is the first part of the unit's main process. As ExecStartPre, it would block the boot and systemctl start, and be subject to the
// start timeout. check.sh decides without a JVM whether anything can be missing. The Java part uses the release's own clients, which
// support every kind of listener.
//
// This package is not part of weir's public API.
package startcheck

import (
	"embed"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"weir/provision/kafka/internal/javasource"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// Manual describes the check and its waits.
const Manual = "docs/power-failures.md"

// Forever is the [Broker.WaitSeconds] without a limit.
const Forever = -1

var (
	//go:embed check.sh
	script string
	//go:embed java
	java embed.FS

	zooKeeperSource = sync.OnceValue(func() string { return source("zookeeper") })
	kraftSource     = sync.OnceValue(func() string { return source("kraft") })
)

func source(mode string) string {
	return javasource.Join(java, "java/StartCheck.java", "java/*.java", "java/"+mode+"/*.java")
}

// Node is a Kafka process that gets the check.
type Node struct {
	Unit string
	// Command is the unit's own command: a program of Release, and the properties file.
	Command []string
	// Release is the link to the node's release, and Dir is the directory for the check's files.
	Release, Dir string
	// Broker is nil for a dedicated controller.
	Broker *Broker
}

// Broker holds the settings for the check of the replicas.
type Broker struct {
	ZooKeeperMode bool
	// Peers holds the host:port addresses of the other brokers, and Login the path of the client properties for them, if any.
	Peers []string
	Login string
	// WaitSeconds limits the wait of a broker that is missing only the ends of its logs. It is 0 for the default.
	WaitSeconds int
}

// OverrideFile returns the path that root touches to end the wait of a unit. That applies for one minute.
func OverrideFile(unit string) string {
	return "/run/" + strings.TrimSuffix(unit, ".service") + ".start"
}

// DropIn returns the path of the drop-in that runs the check.
func DropIn(unit string) string { return dropInDir(unit) + "/weir-start-check.conf" }

func dropInDir(unit string) string { return machine.UnitDir + "/" + unit + ".d" }

// AddTo adds the check to a machine's state. No service watches its files, so they change without a restart.
func (n Node) AddTo(state *machine.State) {
	add := func(path, content string, isCode bool) {
		if !slices.ContainsFunc(state.Files, func(f machine.File) bool { return f.Path == path }) {
			state.Files = append(state.Files, machine.File{Path: path, Owner: "root", Group: "root", Mode: 0o644, Content: content, NoDiff: isCode})
		}
	}
	add(n.script(), script, true)
	switch {
	case n.Broker == nil:
	case n.Broker.ZooKeeperMode:
		add(n.Dir+"/StartCheck.java", zooKeeperSource(), true)
	default:
		add(n.Dir+"/StartCheck.java", kraftSource(), true)
	}
	add(DropIn(n.Unit), n.dropIn(), false)
	state.Directories = append(state.Directories, machine.Directory{Path: dropInDir(n.Unit), Owner: "root", Group: "root", Mode: 0o755})
}

func (n Node) script() string { return n.Dir + "/start-check.sh" }

// launcher runs the check, and then the server even if the check's script is missing. $0 and $1 are the unit's own command, which
// other scripts look for in its ExecStart.
const launcher = `config=$1; shift; /bin/sh "$@" || systemd-notify "--status=` + failedPrefix + `exit code $?"; exec "$0" "$config" $` + ArgumentsVariable

// ArgumentsVariable holds further arguments for the server. Another drop-in must set it to change the command, because this one replaces ExecStart.
const ArgumentsVariable = "WEIR_KAFKA_ARGUMENTS"

func (n Node) dropIn() string {
	command := []string{"/bin/sh", "-c", launcher, n.Command[0], n.Command[1], n.script(), n.Release, n.Command[1], machine.StartedPath(n.Unit), OverrideFile(n.Unit)}
	if b := n.Broker; b != nil {
		command = append(command, fmt.Sprint("wait=", b.WaitSeconds), "peers="+strings.Join(slices.Sorted(slices.Values(b.Peers)), ","))
		if b.Login != "" {
			command = append(command, "login="+b.Login)
		}
	}
	return "[Service]\nNotifyAccess=all\nSyslogIdentifier=kafka-server-start.sh\nExecStart=\nExecStart=" + systemd.CommandLine(command) + "\n"
}

var waitArgument = regexp.MustCompile(`[ "]wait=(-?\d+)`)

// ReadWaitSeconds returns the [Broker.WaitSeconds] in the content of a drop-in.
func ReadWaitSeconds(dropIn string) (seconds int) {
	if m := waitArgument.FindStringSubmatch(dropIn); m != nil {
		seconds, _ = strconv.Atoi(m[1]) // validation rejects a number that is out of range
	}
	return seconds
}

const failedPrefix = "start check failed: "

// Failure returns the reason why a unit with the given status text has started unchecked, or "".
func Failure(status string) string {
	if reason, failed := strings.CutPrefix(status, failedPrefix); failed {
		return reason
	}
	return ""
}
