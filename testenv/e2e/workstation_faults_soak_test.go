//go:build soak

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	stopping = "stopping the service"
	// wakeTimeout bounds how long a woken run may take to exit, even on a busy host.
	wakeTimeout = 25 * time.Second
	// linkStall outlasts the keepalive of the SSH connections.
	linkStall = 40 * time.Second
)

// restartFaults is a ZooKeeper-mode cluster whose rolling restarts are disturbed.
type restartFaults struct{ procedureCluster }

// TestRollingRestart_SurvivesWorkstationFaults_Soak breaks the workstation's connections during restarts.
func TestRollingRestart_SurvivesWorkstationFaults_Soak(t *testing.T) {
	c := newRestartFaults(t)
	optionalStep(t, "lost_lock", c.lostLock)
	optionalStep(t, "own_stale_lock", c.ownStaleLock)
	optionalStep(t, "maintenance", c.maintenanceDuringRestart)
	optionalStep(t, "stalled_link", c.stalledLink)
	optionalStep(t, "sleep", c.sleep)
}

// TestUp_RevertsSettingThatKeepsBrokerOutOfSync_Soak declares a request limit in bytes that was meant in megabytes.
func TestUp_RevertsSettingThatKeepsBrokerOutOfSync_Soak(t *testing.T) {
	c := newRestartFaults(t)
	c.set(t, "socket.request.max.bytes", 100)
	up := c.start(t, "up --yes --no-verify")
	up.until(t, "a broker stays out of sync", func() bool { return strings.Contains(up.output(), "not in the ISR for") })
	up.signal(t, os.Interrupt)
	<-up.done
	c.editCluster(t, func(_, kafka section) { delete(kafka["config"].(section), "socket.request.max.bytes") })
	wantAll(t, c.start(t, "up --yes --no-verify").wait(t, 0), "makes no progress")
	c.mustOps(t, 0, "verify", "--only", "brokers")
}

// In KRaft mode, such a broker rejoins every ISR, but its followers could not fetch from it.
func TestUp_StopsAtBrokerThatCannotLead_Soak(t *testing.T) {
	c := restartFaults{newProcedureCluster(t)}
	c.apply(t, 0, procedureStackFile(3, "mode: kraft, version: 4.4.0", "topics: [{name: visits, partitions: 6}]"))
	c.set(t, "socket.request.max.bytes", 100)
	for _, wantStops := range []int{1, 0} {
		up := c.start(t, "up --yes --no-verify")
		up.until(t, "a gate waits", func() bool { return strings.Contains(up.output(), "it closed the connection") })
		up.signal(t, os.Interrupt)
		<-up.done
		if got := strings.Count(up.output(), stopping); got != wantStops {
			t.Fatalf("got %d stops, want %d", got, wantStops)
		}
	}
	c.editCluster(t, func(_, kafka section) { delete(kafka["config"].(section), "socket.request.max.bytes") })
	c.start(t, "up --yes --no-verify").wait(t, 0)
	c.mustOps(t, 0, "verify", "--only", "brokers,partitions")
}

func newRestartFaults(t *testing.T) restartFaults {
	c := restartFaults{newProcedureCluster(t)}
	c.apply(t, 0, procedureStackFile(3, "mode: zookeeper, version: 3.9.2", "zookeeper: {heap: 192m}",
		"topics: [{name: visits, partitions: 3}]",
		"jobs: [{name: popularity, kind: popularity, machine: node-2, topic: visits, args: {top: 10}}]"))
	return c
}

func (c restartFaults) set(t *testing.T, key string, value int) {
	c.editCluster(t, func(_, kafka section) { kafka["config"].(section)[key] = value })
}

func (b *backgroundOps) signal(t *testing.T, s os.Signal) {
	t.Helper()
	if err := b.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
}

// startUntilStop starts a command, and returns once it stops a broker. other is the number of another machine.
func (c restartFaults) startUntilStop(t *testing.T, line string) (b *backgroundOps, other int) {
	b = c.start(t, line)
	b.until(t, "a broker stops", func() bool { return strings.Contains(b.output(), stopping) })
	stopped := regexp.MustCompile(`node-(\d).*` + stopping).FindStringSubmatch(b.output())
	node, _ := strconv.Atoi(stopped[1])
	return b, node%3 + 1
}

// colleague returns a copy of the project, which has its own stack lock.
func (c restartFaults) colleague(t *testing.T) project {
	p := c.project
	p.dir = t.TempDir()
	if out, err := exec.Command("cp", "-a", c.dir+"/.", p.dir).CombinedOutput(); err != nil {
		t.Fatalf("copying the project: %v\n%s", err, out)
	}
	return p
}

// lockConnection is a script that sets $port to the workstation's port of the connection that holds the lock.
const lockConnection = `set -- $(tr '\0' '\n' </proc/$(cat /run/weir/pid)/environ | grep ^SSH_CONNECTION=); port=$2; `

func (c restartFaults) lostLock(t *testing.T) {
	roll, other := c.startUntilStop(t, "roll --yes")
	on(t, c.machine(other), lockConnection+
		`kill $(ss -Htnp "( dport = :$port )" | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u)`)
	wantAll(t, roll.wait(t, 0), "receipt: ")
}

// The machines do not learn of the reset, and the job's resource then needs one of their locks.
func (c restartFaults) ownStaleLock(t *testing.T) {
	c.set(t, "queued.max.requests", 501)
	c.editCluster(t, func(cluster, _ section) { cluster["jobs"].([]any)[0].(section)["args"] = section{"top": 11} })
	up := c.start(t, "up --yes --no-verify")
	up.until(t, "the last broker has started", func() bool {
		waits := map[string]bool{}
		for _, m := range regexp.MustCompile(`(node-\d).*wait until it is back`).FindAllStringSubmatch(up.output(), -1) {
			waits[m[1]] = true
		}
		return len(waits) == 3
	})
	for _, m := range c.machines {
		undo(t, m, "iptables -w -D INPUT 1")
		on(t, m, lockConnection+`iptables -w -I INPUT -p tcp --dport 22 --sport "$port" -j REJECT --reject-with tcp-reset`)
	}
	wantNone(t, up.wait(t, 0), "addresses")
}

func (c restartFaults) maintenanceDuringRestart(t *testing.T) {
	colleague := c.colleague(t)
	roll, other := c.startUntilStop(t, "roll --yes")
	roll.signal(t, syscall.SIGSTOP) // so that it cannot finish first
	refusal := colleague.start(t, fmt.Sprintf("maintenance enable node-%d --yes", other)).wait(t, 1)
	roll.signal(t, syscall.SIGCONT)
	wantAll(t, refusal, "no changes were made", fmt.Sprintf("(process %d)", roll.cmd.Process.Pid))
	roll.wait(t, 0)
}

// The machines restore the link themselves, because the test cannot reach them either.
func (c restartFaults) stalledLink(t *testing.T) {
	roll, _ := c.startUntilStop(t, "roll --yes")
	rule := "INPUT -s " + procedureSubnet + "1 -j DROP"
	stall := fmt.Sprintf("sleep 2; iptables -w -I %s; sleep %.0f; iptables -w -D %[1]s", rule, linkStall.Seconds())
	for _, m := range c.machines {
		on(t, m, "systemd-run --quiet sh -c '"+stall+"'")
	}
	<-roll.done // it fails if the stall interrupts a script
	wantAll(t, roll.output(), "the workstation was disconnected")
	if pause := regexp.MustCompile(`longest pause ([3-9]\d\.\d s|\d+m)`).FindString(roll.output()); pause != "" {
		t.Errorf("got %q, want a pause without the stall", pause)
	}
	c.mustOps(t, 0, "roll", "--yes")
}

func (c restartFaults) sleep(t *testing.T) {
	colleague := c.colleague(t)
	c.set(t, "queued.max.requests", 502)
	up, other := c.startUntilStop(t, "up --yes --no-verify")
	up.until(t, "the broker has started", func() bool { return strings.Contains(up.output(), "wait until it is back") })
	up.signal(t, syscall.SIGSTOP)
	defer func() { _ = up.cmd.Process.Signal(syscall.SIGCONT) }() // after a failure
	for _, m := range c.machines {
		on(t, m, fmt.Sprintf("flock --wait %.0f /run/weir/lock true", lockStale.Seconds()))
	}
	colleague.start(t, fmt.Sprintf("roll --yes --only node-%d", other)).wait(t, 0)
	stops, woke := strings.Count(up.output(), stopping), time.Now()
	up.signal(t, syscall.SIGCONT)
	out := up.wait(t, 1)
	wantAll(t, out, "lost the lock", "took it while this run was disconnected or asleep")
	if took := time.Since(woke); took > wakeTimeout || strings.Count(out, stopping) != stops {
		t.Errorf("exited %v after waking, want at most %v and no further stop", took, wakeTimeout)
	}
}
