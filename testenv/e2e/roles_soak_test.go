//go:build soak

package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/testenv"
)

// rolesStack is the stack of a cluster whose nodes change their roles.
var rolesStack = stackName + "-roles"

const (
	rolesSubnet = "172.30.170."
	// securedRoles holds the keys of a secured cluster in combined mode.
	securedRoles = `mode: kraft, version: 4.4.0, tls: {}, security: {}, jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"`
)

// rolesCluster is the project of rolesStack.
type rolesCluster struct{ project }

func newRolesCluster(t *testing.T) rolesCluster {
	t.Helper()
	if _, err := testenv.Sweep(t.Context(), rolesStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	c := rolesCluster{newTestProject(t)}
	t.Cleanup(func() {
		if t.Failed() {
			c.logJournals(t)
		}
		if _, err := testenv.Sweep(cleanupContext(t), rolesStack); err != nil {
			t.Error(err)
		}
	})
	return c
}

func (rolesCluster) machine(n int) testenv.Machine {
	return testenv.Machine{Stack: rolesStack, Name: fmt.Sprint("roles-", n)}
}

func (rolesCluster) address(n, port int) string {
	return fmt.Sprintf("%s%d:%d", rolesSubnet, 10+n, port)
}

// logJournals logs the recent warnings and errors of the nodes.
func (c rolesCluster) logJournals(t *testing.T) {
	for n := 1; n <= 7; n++ {
		if out, err := c.machine(n).Exec(cleanupContext(t), "sh", "-c", "journalctl -u 'weir-kafka*' -o cat | grep -E 'WARN|ERROR|Exception' | tail -n 25 | cut -c 1-300"); err == nil {
			t.Logf("roles-%d:\n%s", n, out)
		}
	}
}

// declare writes the stack file with the first machines, the given keys of the kafka section, and other sections.
func (c rolesCluster) declare(t *testing.T, machines int, keys string, sections ...string) {
	t.Helper()
	text := "config:\n  weir:cluster:\n    machines:\n"
	for n := 1; n <= machines; n++ {
		text += fmt.Sprintf("      - {name: roles-%d, address: %s%d, container: true}\n", n, rolesSubnet, 10+n)
	}
	text += "    containers: {subnet: " + rolesSubnet + "0/24}\n    kafka: {heap: 256m, config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}, " + keys + "}\n"
	for _, section := range sections {
		text += "    " + section + "\n"
	}
	if err := c.write(rolesStack, text); err != nil {
		t.Fatal(err)
	}
}

// run runs an ops command that must succeed, and logs its output.
func (c rolesCluster) run(t *testing.T, args ...string) string {
	t.Helper()
	out := c.mustOps(t, 0, append(args, "--stack", rolesStack)...).all()
	t.Logf("ops %s:\n%s", strings.Join(args, " "), out)
	return out
}

// onFirst returns the output of a script on each of the first machines.
func (c rolesCluster) onFirst(t *testing.T, machines int, script string) (all []string) {
	t.Helper()
	for n := 1; n <= machines; n++ {
		all = append(all, strings.TrimSpace(on(t, c.machine(n), script)))
	}
	return all
}

// startLoad starts producing to the first brokers of the secured cluster. It also returns a super user's access to them.
func (c rolesCluster) startLoad(t *testing.T, brokers int) (*load, broker.Access) {
	t.Helper()
	ca := c.ca(t, rolesStack)
	operator, err := ca.Issue(rolesSubnet+"1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, ca, operator)
	var addresses []string
	for n := 1; n <= brokers; n++ {
		addresses = append(addresses, c.address(n, kafka.DefaultTLSPort))
	}
	access := broker.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &tls.Dialer{Config: config.Net.TLS.Config}, Answer: 10 * time.Second}
	return startLoadAs(t, "roles", addresses, config), access
}

// killDuringSwap kills ops up at the most delicate moment: broker 0 has left the quorum, and its successor has yet to join.
func (c rolesCluster) killDuringSwap(t *testing.T, access broker.Access) {
	t.Helper()
	swapping := func(ctx context.Context) bool {
		ids, err := voters(ctx, access, c.address(2, kafka.DefaultBrokersPort))
		return err == nil && !slices.Contains(ids, 0)
	}
	if err := killUpWhen(t, c.project, rolesStack, swapping, "--yes"); err != nil {
		t.Fatal(err)
	}
	c.run(t, "runs", "show", "last")
}

// voters returns the IDs of the voters that the broker at address reports.
func voters(ctx context.Context, access broker.Access, address string) (ids []int32, err error) {
	q, err := access.DescribeQuorum(ctx, address)
	for _, v := range q.Voters {
		ids = append(ids, v.ID)
	}
	return ids, err
}

// wantControllers checks that exactly the given nodes are voters and registered controllers.
func (c rolesCluster) wantControllers(t *testing.T, access broker.Access, want ...int32) {
	t.Helper()
	if got, err := voters(t.Context(), access, c.address(1, kafka.DefaultBrokersPort)); err != nil || !slices.Equal(got, want) {
		t.Fatalf("the voters are %v (%v), want %v", got, err, want)
	}
	eventually(t, fmt.Sprint("exactly these controllers are registered: ", want), func() bool {
		registered := map[int32]bool{}
		for n := 1; n <= 2; n++ { // at least one of these machines has a controller
			all, _ := access.Controllers(t.Context(), c.address(n, kafka.DefaultControllersPort))
			for _, one := range all {
				registered[one.ID] = true
			}
		}
		return slices.Equal(slices.Sorted(maps.Keys(registered)), want)
	})
}

// releasedPrograms returns the bin directory of the last release of weir. It is built from the Git history, unless
// WEIR_E2E_RELEASED names a checkout in which it has been built.
func releasedPrograms(t *testing.T) string {
	t.Helper()
	dir := os.Getenv("WEIR_E2E_RELEASED")
	if dir == "" {
		dir = t.TempDir()
		build := exec.CommandContext(t.Context(), "sh", "-ec", `git archive "$(sed -n 's/^RELEASED := //p' Makefile)" | tar -x -C "$0"; make -C "$0" build`, dir)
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
		dedicated = secured + ", brokers: {roles-1: 0, roles-2: 1, roles-3: 2, roles-4: 3, roles-5: 4, roles-6: 5}, controllers: {roles-1: 3001, roles-6: 3006, roles-7: 3007}"
		mainPID   = "systemctl show --property=MainPID --value " + kafka.Unit
		// Reformatting changes the directory ID, and moving a partition changes the inode of its directory.
		storage = "cd /var/lib/weir/kafka; grep directory.id meta.properties; find . -maxdepth 1 -name 'roles-*' -printf '%i %f\n' | sort"
	)
	c := newRolesCluster(t)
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
			t.Errorf("the brokers' processes are %v, were %v; want the same", after, before)
		}
		wantAll(t, c.run(t, "roll", "--only", "roles-6", "--yes"), "1 server restarted")
		l.logPause(t)
	})
	data := c.onFirst(t, 6, storage)

	step(t, "move to dedicated controllers", func(t *testing.T) {
		c.declare(t, 7, dedicated)
		wantAll(t, c.run(t, "preview"), "start the controllers on roles-6, roles-7", "with the addresses of the new controllers", "on roles-1, replace the old controller",
			"remove the former controllers from the quorum: node 1, 2, 3, 4")
		c.killDuringSwap(t, access)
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
			t.Errorf("the brokers' directories are %q, were %q; want the same", after, data)
		}
		l.logPause(t)
	})

	step(t, "remove a voter", func(t *testing.T) {
		c.declare(t, 6, secured+", brokers: {roles-1: 0, roles-2: 1, roles-3: 2, roles-4: 3, roles-6: 5}")
		wantAll(t, c.run(t, "up", "--yes", "--no-verify"), "add the controller role to the brokers on roles-6")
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
	c := newRolesCluster(t)
	c.declare(t, 2, securedRoles+", voters: [roles-1]")
	c.run(t, "up", "--yes", "--no-verify")
	l, access := c.startLoad(t, 2)
	c.wantControllers(t, access, 0)

	step(t, "move to dedicated controllers", func(t *testing.T) {
		c.declare(t, 3, securedRoles+", brokers: {roles-1: 0, roles-2: 1}, controllers: {roles-1: 3001, roles-3: 3003}")
		c.killDuringSwap(t, access)
		c.run(t, "up", "--yes", "--no-verify")
		c.wantControllers(t, access, 3001, 3003)
		l.logPause(t)
	})

	step(t, "return to combined mode", func(t *testing.T) {
		c.declare(t, 2, securedRoles+", voters: [roles-1]")
		c.run(t, "up", "--yes", "--no-verify")
		c.wantControllers(t, access, 0)
		l.logPause(t)
	})

	step(t, "make the other broker the voter", func(t *testing.T) {
		c.declare(t, 2, securedRoles+", voters: [roles-2]")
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
		ensemble = "zookeeper: {members: {roles-1: 1}, heap: 128m, " + jvm + "}"
	)
	c := newRolesCluster(t)
	c.declare(t, 6, jvm, ensemble)
	c.run(t, "up", "--yes", "--no-verify")
	l := startLoad(t, "migrated", []string{c.address(1, 9092), c.address(2, 9092), c.address(6, 9092)})
	c.declare(t, 6, jvm+", mode: kraft", ensemble)
	wantAll(t, c.run(t, "up", "--yes"), "is healthy")
	c.declare(t, 6, jvm+", mode: kraft")
	wantAll(t, c.run(t, "up", "--yes", "--yes-finalize"), "configure the remaining brokers", "is healthy")
	access := broker.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	if got, err := voters(t.Context(), access, c.address(6, 9092)); err != nil || !slices.Equal(got, []int32{0, 1, 2, 3, 4}) {
		t.Errorf("the voters are %v (%v), want the first five brokers", got, err)
	}
	c.run(t, "drift")
	l.logPause(t)
	l.finish(t)
}

// Two of the three voters lose their disks while a swap is unfinished: the third is a new dedicated controller, which the
// last finished change does not know.
func TestRoles_QuorumLostHalfway_Soak(t *testing.T) {
	const combined = `mode: kraft, version: 4.4.0, jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"`
	c := newRolesCluster(t)
	c.declare(t, 3, combined)
	c.run(t, "up", "--yes", "--no-verify")
	records := existingCluster{brokers: []string{c.address(1, 9092), c.address(2, 9092), c.address(3, 9092)}}
	records.seedTopic(t, "kept", keptMessages)
	access := broker.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	currentVoters := func(ctx context.Context) []int32 {
		for _, address := range records.brokers {
			if ids, err := voters(ctx, access, address); err == nil {
				return ids
			}
		}
		return nil
	}

	c.declare(t, 3, combined+", controllers: {roles-1: 3001, roles-2: 3002, roles-3: 3003}")
	var swapped int
	firstSwapDone := func(ctx context.Context) bool {
		ids := currentVoters(ctx)
		if len(ids) == 3 && slices.Max(ids) > 3000 {
			swapped = int(slices.Max(ids)) - 3000
		}
		return swapped > 0
	}
	if err := killUpWhen(t, c.project, rolesStack, firstSwapDone, "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, "status"), "1 voter from an unfinished change", fmt.Sprint(3000+swapped), "the move to dedicated controllers has not finished")

	var lost []string
	for n := 1; n <= 3; n++ {
		if n != swapped {
			lost = append(lost, c.machine(n).Name)
		}
	}
	disaster{stack: rolesStack}.loseDisks(t, kafka.Unit, lost...)
	c.run(t, recoverArgs(lost...)...)
	records.wantMessages(t, "kept", keptMessages)

	c.run(t, "up", "--yes", "--no-verify")
	if got := currentVoters(t.Context()); !slices.Equal(got, []int32{3001, 3002, 3003}) {
		t.Errorf("the voters are %v, want the dedicated controllers", got)
	}
	records.wantMessages(t, "kept", keptMessages)
}
