//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/provision/kafka"
)

// Two of three brokers lose only their metadata disks, and the survivor is missing the newest records. The manual's commands must
// save every acknowledged record, although the copy is interrupted once and the lost logs end with an incomplete batch.
func TestQuorumRecovery_ManualSavesLastCopy_Soak(t *testing.T) {
	blocks := fromManual(t, "### A lost broker still has partitions")
	stop, compare, directories, transfer, verify, release := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4], blocks[5]
	const replica = "/disk2/kafka/orders-0"
	c := newProcedureCluster(t)
	c.declare(t, 3, newestKafka+", dataDirs: [/disk1/kafka, /disk2/kafka]", "topics: [{name: orders, partitions: 1, config: {segment.ms: 200}}]")
	c.run(t, "up", "--yes", "--no-verify")
	c.run(t, "disk", "balance", "--empty", "/disk1/kafka", "--yes")

	orders := newLedger("orders", c.addresses(3, 9092), loadConfig())
	orders.mustWrite(t)
	on(t, c.machine(1), "systemctl stop "+kafka.Unit) // after a clean shutdown, Kafka does not check the segments
	orders.mustWrite(t)
	for _, n := range []int{2, 3} {
		on(t, c.machine(n), fmt.Sprintf(`systemctl kill --signal=KILL %s; find /disk1/kafka -mindepth 1 -delete; chown root: /disk1/kafka
last=$(find %s -name '*.log' -size +0 | sort | tail -n 1); head -c 40 "$last" >/tmp/torn; cat /tmp/torn >>"$last"`, kafka.Unit, replica))
	}
	wantRefusal := func(machines string) {
		t.Helper()
		wantAll(t, c.expect(t, 1, c.recoverArgs(2, 3)...), "newer records: orders-0 on "+machines+"\n", "#a-lost-broker-still-has-partitions")
	}
	wantRefusal("node-2 and node-3")

	// Each call has a new shell, so it first repeats the blocks that set variables.
	variables := func(lost string) string {
		named := replaceOnce(t, stop, `lost=db-2 survivor=db-1`, "lost="+lost+" survivor=node-1")
		return replaceOnce(t, named, `--stack prod`, "--stack "+procedureStack) + directories
	}
	run := func(lost, commands string, succeeds bool) string {
		t.Helper()
		return c.atTerminal(t, variables(lost)+commands, succeeds)
	}

	if lost, survivor := lastOffsets(t, run("node-2", compare, true), "node-2"); lost <= survivor || lost < len(orders.acked)-1 {
		t.Fatalf("the last offsets are %d on the lost broker and %d on the survivor, but %d records were acknowledged", lost, survivor, len(orders.acked))
	}
	// tar does not notice an archive that ends between two files, so only the verification must fail.
	run("node-2", replaceOnce(t, strings.TrimSpace(transfer), `</dev/null \|`, "</dev/null | head -c 6000 |")+" || true", true)
	wantNone(t, run("node-2", verify, false), "identical")
	wantRefusal("node-2 and node-3")
	run("node-2", transfer, true)
	wantAll(t, run("node-2", verify, true), "identical")
	run("node-2", release, true)
	run("node-2", transfer, false) // without the original, it must not touch the copy
	wantRefusal("node-3")

	if lost, survivor := lastOffsets(t, run("node-3", compare, true), "node-3"); lost > survivor {
		t.Fatalf("the last offsets are %d on the second lost broker and %d on the survivor, want no need for another copy", lost, survivor)
	}
	run("node-3", release, true)
	wantAll(t, c.run(t, c.recoverArgs(2, 3)...), "were not in the ISR", "the quorum has 3 voters", "the replicas on all running brokers are in sync")
	orders.check(t)
	on(t, c.machine(1), "cd /disk2/set-aside && test -f orders-0.~1~/partition.metadata && test -d orders-0") // the survivor's log, and the partial copy

	c.run(t, "roll", "--yes")
	orders.check(t)
	c.wantSettled(t)
}

// atTerminal runs shell commands in the project at a terminal, which changes how ops ssh transfers its output.
func (c procedureCluster) atTerminal(t *testing.T, commands string, succeeds bool) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "script", "-qec", "set -e\nPATH=$PWD/bin:$PATH\n"+commands, "/dev/null")
	cmd.Dir, cmd.Env = c.dir, append(c.environ(), "SHELL=/bin/sh", "TERM=dumb")
	out, err := c.link.Wrap(cmd).CombinedOutput()
	if (err == nil) != succeeds {
		t.Fatalf("%s\ngot error %v, want success: %t\n%s", commands, err, succeeds, out)
	}
	t.Logf("%s", out)
	return string(out)
}

// lastOffsets parses the manual's comparison of a lost machine with node-1.
func lastOffsets(t *testing.T, output, machine string) (lost, survivor int) {
	t.Helper()
	const replica = `(node-\d)\b[^\n]*\s+directory: /disk2/kafka\s+topic_id: (\S+)\s+lastOffset: (\d+)\s+partitionLeaderEpoch: \d+`
	found := regexp.MustCompile(replica).FindAllStringSubmatch(output, -1)
	slices.SortFunc(found, func(a, b []string) int { return strings.Compare(a[1], b[1]) })
	if len(found) != 2 || found[0][1] != "node-1" || found[1][1] != machine || found[0][2] != found[1][2] {
		t.Fatalf("want the replicas on node-1 and %s, with the same topic id, in:\n%s", machine, output)
	}
	survivor, _ = strconv.Atoi(found[0][3]) // the pattern matches only digits
	lost, _ = strconv.Atoi(found[1][3])
	return lost, survivor
}
