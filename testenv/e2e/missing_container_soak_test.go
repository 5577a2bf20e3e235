//go:build soak

package e2e

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

// A preview cannot reach a container that its update will create. The simulator has no such machines.
func TestProcedures_ResumeWithMissingContainer_Soak(t *testing.T) {
	const (
		combined  = newestKafka + ", brokers: {node-1: 1, node-2: 2, node-3: 3}"
		dedicated = combined + ", controllers: {node-4: 3004, node-5: 3005, node-6: 3006}"
		secured   = dedicated + ", tls: {}, security: {}"
	)
	c := newReplay(t, 3, combined)
	lose := func(t *testing.T, n int) {
		if err := testenv.Remove(t.Context(), procedureStack, c.machine(n).Name); err != nil {
			t.Fatal(err)
		}
	}
	step(t, "role change", func(t *testing.T) {
		access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
		joined := func(ctx context.Context) bool {
			ids, err := voters(ctx, access, c.address(2, 9092))
			return err == nil && slices.Contains(ids, 3004)
		}
		c.declare(t, 6, dedicated)
		c.killWhen(t, joined, "up", "--yes")
		lose(t, 1)
		for n := 2; n <= 3; n++ { // at least one of them is a follower
			eventually(t, "a former controller knows the leader", func() bool {
				q, err := access.DescribeQuorum(t.Context(), c.address(n, 9092))
				known, _ := access.KnownLeader(t.Context(), c.address(n, kafka.DefaultControllerPort))
				return err == nil && known == q.Leader
			})
		}

		const remaining = "remove nodes 1, 2, 3 from the quorum"
		wantAll(t, c.expect(t, 10, "doctor", "--slow", "3"), remaining, "machine   node-6")
		wantAll(t, c.expect(t, 2, "describe", "controller", "3004", "--slow", "3"), "the move to dedicated controllers has not finished")
		for _, keys := range []string{secured, dedicated + ", tls: {}"} {
			c.declare(t, 6, keys)
			wantAll(t, c.expect(t, 1, "up", "--yes"), "revert the newer of the two changes")
		}
		c.declare(t, 6, dedicated)
		wantAll(t, c.run(t, "preview", "--slow", "3"), "start the brokers on node-1 with their declared roles")
		c.wantRepaired(t)
	})
	step(t, "security switch", func(t *testing.T) {
		c.declare(t, 6, secured)
		c.killAfterFirstRestart(t, "up", "--yes")
		lose(t, 2)
		wantAll(t, c.run(t, "preview", "--slow", "3"), "2. delete any ACLs")
		wantAll(t, c.expect(t, 10, "up", "--yes"), anonymousAccessFinding, ", 1 failed")
		existingCluster{brokers: c.addresses(1, 9092)}.wantMessages(t, "kept", keptMessages)
	})
}
