package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// Two of three nodes in combined mode lose their disks under load, and the first recovery is killed. The records, committed
// offsets, ACLs, passwords and topic settings survive.
func testQuorumRecovery_ResumesAfterKill(t *testing.T) {
	c := sharedProcedureCluster(t, securedLayout)
	orders := newLedger("orders", c.addresses(3, kafka.DefaultTLSPort), c.clientConfig(t, procedureUser))
	login := c.login(t, procedureUser)
	orders.mustWrite(t)
	orders.committedOffset(t, 42)
	acls := c.mustOps(t, 0, "acl", "list").all()
	c.mustOps(t, 0, "topic", "create", "unreplicated", "--partitions", "9", "--replication-factor", "1", "--yes")

	stopped := make(chan error, 1)
	go func() { stopped <- orders.write(1_000_000) }()
	wantAll(t, c.mustOps(t, 0, c.recoverArgs(2, 3)...).all(), "nothing to recover")
	c.loseDisks(t, kafka.Unit, 2, 3)
	t.Logf("the load ended with: %v", <-stopped)

	const command = "--lost node-2 --lost node-3"
	refusal := c.mustOps(t, 1, "up", "--yes").all()
	wantAll(t, refusal, "ops quorum recover", command)
	wantNone(t, refusal, "mv -T", "rm -f")
	wantAll(t, c.mustOps(t, 10, "doctor").all(), "the quorum is lost", command)
	wantAll(t, c.mustOps(t, 0, "quorum", "recover", "--lost", "node-2,node-3", "--dry-run").all(), "6 of ", "partitions at risk", "no surviving replica")

	c.killRecovery(t, "node-1: started", 2, 3)
	wantAll(t, c.mustOps(t, 1, "up", "--yes").all(), "has not finished", command)
	wantAll(t, c.mustOps(t, 1, "roll", "--yes").all(), "the quorum recovery has not finished", command)
	for _, n := range []int{2, 3} {
		on(t, c.machine(n), "test ! -e /var/lib/weir/kafka/meta.properties")
	}
	resumed := c.mustOps(t, 0, c.recoverArgs(2, 3)...).all()
	wantAll(t, resumed, "resume the interrupted recovery", "the quorum has 3 voters")
	wantNone(t, resumed, "warning")
	wantAll(t, c.mustOps(t, 0, "topic", "elect", "--unclean", "unreplicated", "--dry-run").all(), "every partition has a leader")
	wantAll(t, c.mustOps(t, 0, c.recoverArgs(2, 3)...).all(), "nothing to recover")
	on(t, c.machine(1), "tar -tzf /var/lib/weir/metadata-backup/*.tar.gz meta.properties")

	orders.check(t)
	if got := orders.committedOffset(t, 0); got != 42 {
		t.Errorf("got committed offset %d, want 42", got)
	}
	if got := c.mustOps(t, 0, "acl", "list").all(); got != acls {
		t.Errorf("got the ACLs\n%s\nwant\n%s", got, acls)
	}
	wantAll(t, c.mustOps(t, 0, "topic", "describe", "orders").all(), "987654321")
	if _, err := kafkatest.Connect(t, &net.Dialer{}, login, c.address(2, 9096)); err != nil {
		t.Errorf("SCRAM authentication: %v", err)
	}
	c.mustOps(t, 0, "topic", "delete", "unreplicated", "--yes")
	c.wantSettled(t)
}

// loseDisks kills the unit on the machines at the same time and replaces its directory with an empty one that root
// owns. systemd then restarts the unit in a loop.
func (c procedureCluster) loseDisks(t *testing.T, unit string, machines ...int) {
	t.Helper()
	dir := "/var/lib/weir/" + strings.TrimSuffix(strings.TrimPrefix(unit, "weir-"), ".service")
	var wg sync.WaitGroup
	for _, n := range machines {
		wg.Go(func() {
			on(t, c.machine(n), fmt.Sprintf("systemctl kill --signal=KILL %s; find %s -mindepth 1 -delete; chown root: %[2]s", unit, dir))
		})
	}
	wg.Wait()
}

func (c procedureCluster) recoverArgs(lost ...int) []string {
	args := []string{"quorum", "recover", "--timeout", "3m"}
	for _, n := range lost {
		args = append(args, "--lost", c.machine(n).Name)
	}
	return append(args, "--yes", "--accept-data-loss")
}

// killRecovery starts a recovery and kills it as soon as it prints a line that contains text.
func (c procedureCluster) killRecovery(t *testing.T, text string, lost ...int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	cmd := c.command(ctx, c.recoverArgs(lost...)...)
	out, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err != nil || cmd.Start() != nil {
		t.Fatal("cannot start ops:", err)
	}
	found := false
	for lines := bufio.NewScanner(out); !found && lines.Scan(); {
		t.Log(lines.Text())
		found = strings.Contains(lines.Text(), text)
	}
	_ = cmd.Process.Kill() // it may have exited
	_ = cmd.Wait()         // reports the kill
	if !found {
		t.Fatalf("got the end of the recovery's output, want %q before it", text)
	}
}
