//go:build soak

package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// securedRoles holds the keys of a secured cluster in combined mode.
const securedRoles = newestKafka + ", tls: {}, security: {}"

// onFirst returns the output of a script on each of the first machines.
func (c procedureCluster) onFirst(t *testing.T, machines int, script string) (all []string) {
	t.Helper()
	for n := 1; n <= machines; n++ {
		all = append(all, strings.TrimSpace(on(t, c.machine(n), script)))
	}
	return all
}

// releasedPrograms returns the bin directory of the last release of weir. It is built from the Git history, unless
// WEIR_E2E_RELEASED names a checkout in which it has been built.
func releasedPrograms(t *testing.T) string {
	t.Helper()
	return programsAt(t, "")
}

// programsAt is like releasedPrograms, but builds the given commit unless that is empty. WEIR_E2E_RELEASED does not
// replace that commit, because the test depends on its behavior.
func programsAt(t *testing.T, commit string) string {
	t.Helper()
	dir := os.Getenv("WEIR_E2E_RELEASED")
	if dir == "" || commit != "" {
		dir = t.TempDir()
		build := exec.CommandContext(t.Context(), "sh", "-ec", `git archive "${1:-$(sed -n 's/^RELEASED := //p' Makefile)}" | tar -x -C "$0"; make -C "$0" build`, dir, commit)
		build.Dir = repositoryOf(t)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("building the released version: %v\n%s", err, out)
		}
	}
	return filepath.Join(dir, "bin")
}

// usePrograms makes the project run the programs in another bin directory.
func (p project) usePrograms(t *testing.T, bin string) {
	t.Helper()
	link := filepath.Join(p.dir, "bin")
	if err := os.Remove(link); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(bin, link); err != nil {
		t.Fatal(err)
	}
}

// A secured cluster of the last release grows, moves to dedicated controllers and back, and shrinks, all under load.
// The controllers cover every placement: next to a voter, next to a broker-only node, and on a separate machine.
func TestRoles_GrowSwitchAndShrink_Soak(t *testing.T) {
	const (
		secured   = securedRoles + ", balance: always"
		dedicated = secured + ", brokers: {node-1: 0, node-2: 1, node-3: 2, node-4: 3, node-5: 4, node-6: 5}, controllers: {node-1: 3001, node-6: 3006, node-7: 3007}"
		mainPID   = "systemctl show --property=MainPID --value " + kafka.Unit
		// Reformatting changes the directory ID, and moving a partition changes the inode of its directory.
		storage = "cd /var/lib/weir/kafka; grep directory.id meta.properties; find . -maxdepth 1 -name 'roles-*' ! -name '*-delete' -printf '%i %f\n' | sort"
	)
	c := newProcedureCluster(t)
	step(t, "create with the released version", func(t *testing.T) {
		c.usePrograms(t, releasedPrograms(t))
		c.declare(t, 3, secured)
		c.run(t, "up", "--yes", "--no-verify")
		c.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
	})
	l, access := c.startLoad(t, 3)

	step(t, "grow to six brokers", func(t *testing.T) {
		before := c.onFirst(t, 3, mainPID)
		c.declare(t, 6, secured)
		wantAll(t, c.run(t, "up", "--yes"), "is healthy")
		c.wantControllers(t, access, 0, 1, 2, 3, 4)
		if after := c.onFirst(t, 3, mainPID); !slices.Equal(after, before) {
			t.Errorf("got PIDs %v, want %v", after, before)
		}
		wantAll(t, c.run(t, "roll", "--only", "node-6", "--yes"), "1 server restarted")
		l.logPause(t)
	})
	data := c.onFirst(t, 6, storage)

	step(t, "move to dedicated controllers", func(t *testing.T) {
		c.declare(t, 7, dedicated)
		wantAll(t, c.run(t, "preview"), "start the controllers on node-6, node-7", "with the addresses of the new controllers", "on node-1, replace the old controller",
			"remove the former controllers from the quorum: node 1, 2, 3, 4")
		c.killDuringSwap(t, access, 0)
		wantAll(t, c.run(t, "up", "--yes"), "is healthy")
		c.wantControllers(t, access, 3001, 3006, 3007)
		c.run(t, "drift")
		l.logPause(t)
	})

	step(t, "return to combined mode", func(t *testing.T) {
		c.declare(t, 6, secured)
		wantAll(t, c.run(t, "up", "--yes"), "is healthy")
		c.wantControllers(t, access, 0, 1, 2, 3, 4)
		c.run(t, "drift")
		if after := c.onFirst(t, 6, storage); !slices.Equal(after, data) {
			t.Errorf("got the directories %q, want %q", after, data)
		}
		l.logPause(t)
	})

	step(t, "remove a voter", func(t *testing.T) {
		c.declare(t, 6, secured+", brokers: {node-1: 0, node-2: 1, node-3: 2, node-4: 3, node-6: 5}")
		wantAll(t, c.run(t, "up", "--yes", "--no-verify"), "add the controller role to the brokers on node-6")
		c.wantControllers(t, access, 0, 1, 2, 3, 5)
		l.logPause(t)
	})

	step(t, "shrink to three brokers", func(t *testing.T) {
		c.declare(t, 3, secured)
		wantAll(t, c.run(t, "up", "--yes"), "is healthy")
		c.wantControllers(t, access, 0, 1, 2)
		l.logPause(t)
	})
	l.finish(t)
}

// With one or two voters, every step is needed to keep a majority, and each broker knows only one controller.
func TestRoles_SmallestQuorum_Soak(t *testing.T) {
	c := newProcedureCluster(t)
	c.declare(t, 2, securedRoles+", voters: [node-1]")
	c.run(t, "up", "--yes", "--no-verify")
	l, access := c.startLoad(t, 2)
	c.wantControllers(t, access, 0)

	step(t, "move to dedicated controllers", func(t *testing.T) {
		c.declare(t, 3, securedRoles+", brokers: {node-1: 0, node-2: 1}, controllers: {node-1: 3001, node-3: 3003}")
		c.killDuringSwap(t, access, 0)
		c.run(t, "up", "--yes", "--no-verify")
		c.wantControllers(t, access, 3001, 3003)
		l.logPause(t)
	})

	step(t, "return to combined mode", func(t *testing.T) {
		c.declare(t, 2, securedRoles+", voters: [node-1]")
		c.run(t, "up", "--yes", "--no-verify")
		c.wantControllers(t, access, 0)
		l.logPause(t)
	})

	step(t, "make the other broker the voter", func(t *testing.T) {
		c.declare(t, 2, securedRoles+", voters: [node-2]")
		c.run(t, "up", "--yes", "--no-verify")
		c.wantControllers(t, access, 1)
		l.logPause(t)
	})
	l.finish(t)
	wantAll(t, c.run(t, "status"), "broker only")
	c.run(t, "drift")
	wantAll(t, c.run(t, "verify"), "is healthy")
}

// Only five of the six brokers get a controller. The sixth must follow them through every phase.
func TestMigration_SixBrokers_Soak(t *testing.T) {
	const (
		jvm      = `jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"`
		ensemble = "zookeeper: {members: {node-1: 1}, heap: 128m, " + jvm + "}"
	)
	c := newProcedureCluster(t)
	c.declare(t, 6, jvm, ensemble)
	c.run(t, "up", "--yes", "--no-verify")
	l := startLoad(t, "migrated", []string{c.address(1, 9092), c.address(2, 9092), c.address(6, 9092)})
	c.declare(t, 6, jvm+", mode: kraft", ensemble)
	wantAll(t, c.run(t, "up", "--yes"), "is healthy")
	c.declare(t, 6, jvm+", mode: kraft")
	wantAll(t, c.run(t, "up", "--yes", "--yes-finalize"), "configure the remaining brokers", "is healthy")
	c.wantReceipt(t)
	access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	if got, err := voters(t.Context(), access, c.address(6, 9092)); err != nil || !slices.Equal(got, []int32{0, 1, 2, 3, 4}) {
		t.Errorf("got the voters %v and error %v, want the first five brokers", got, err)
	}
	c.run(t, "drift")
	l.logPause(t)
	l.finish(t)
}

// Two of the three voters lose their disks while a swap is unfinished: the third is a new dedicated controller, which the
// last finished change does not know.
func TestRoles_QuorumLostHalfway_Soak(t *testing.T) {
	c := newProcedureCluster(t)
	c.declare(t, 3, newestKafka)
	c.run(t, "up", "--yes", "--no-verify")
	records := existingCluster{brokers: []string{c.address(1, 9092), c.address(2, 9092), c.address(3, 9092)}}
	records.seedTopic(t, "kept", keptMessages)
	access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	currentVoters := func(ctx context.Context) []int32 {
		for _, address := range records.brokers {
			if ids, err := voters(ctx, access, address); err == nil {
				return ids
			}
		}
		return nil
	}

	c.declare(t, 3, newestKafka+", controllers: {node-1: 3001, node-2: 3002, node-3: 3003}")
	var swapped int
	firstSwapDone := func(ctx context.Context) bool {
		ids := currentVoters(ctx)
		if len(ids) == 3 && slices.Max(ids) > 3000 {
			swapped = int(slices.Max(ids)) - 3000
		}
		return swapped > 0
	}
	if err := killUpWhen(t, c.project, procedureStack, firstSwapDone, "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, "status"), "1 voter from an unfinished change", fmt.Sprint(3000+swapped), "the move to dedicated controllers has not finished")

	var lost []int
	for n := 1; n <= 3; n++ {
		if n != swapped {
			lost = append(lost, n)
		}
	}
	c.loseDisks(t, kafka.Unit, lost...)
	c.run(t, c.recoverArgs(lost...)...)
	records.wantMessages(t, "kept", keptMessages)

	c.run(t, "up", "--yes", "--no-verify")
	if got := currentVoters(t.Context()); !slices.Equal(got, []int32{3001, 3002, 3003}) {
		t.Errorf("got the voters %v, want the dedicated controllers", got)
	}
	records.wantMessages(t, "kept", keptMessages)
}
