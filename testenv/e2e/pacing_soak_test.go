//go:build soak

package e2e

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/testenv"
)

const pacingConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, group.initial.rebalance.delay.ms: 0}
      logLevels: {root: WARN}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
      KEYS
    topics:
      - {name: orders, partitions: 30, replicationFactor: 3}
`

const pacingNet = "172.30.162"

// pacingHooks saves kcat's metadata just before each stop. The hook after a restart fails while the file "fail" exists.
const pacingHooks = `
      beforeRestart: echo "before $WEIR_MACHINE $WEIR_BROKER_ID $WEIR_STACK" >>hooks.log; kcat -b "$WEIR_ADDRESS" -L -J -t orders >"metadata-$WEIR_MACHINE.json"
      afterRestart: echo "after $WEIR_MACHINE" >>hooks.log; if [ -e fail ]; then echo consumers are lagging; exit 3; fi`

type pacingCluster struct{ batchesCluster }

func TestPacing_Soak(t *testing.T) {
	c := pacingCluster{batchesCluster{reassignCluster{project: newTestProject(t), stack: stackName + "-pacing"}}}
	c.brokers = []string{pacingNet + ".11:9092", pacingNet + ".12:9092", pacingNet + ".13:9092"}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	c.declare(t, "heap: 256m")
	c.run(t, 0, "up --yes --no-verify")
	t.Run("creates_no_offsets_topic", func(t *testing.T) {
		c.run(t, 0, "roll --only k-1 --yes")
		wantNone(t, c.kcat(t, "-L"), "__consumer_offsets")
	})
	t.Run("declaring_hooks_restarts_nothing", func(t *testing.T) {
		before := c.pids(t)
		c.declare(t, "heap: 256m"+pacingHooks)
		c.run(t, 0, "up --yes --no-verify")
		wantAll(t, c.run(t, 0, "roll --dry-run"), "before each  run on this host: echo", "after each   run on this host: echo")
		if after := c.pids(t); !slices.Equal(before, after) || len(c.hooks(t)) > 0 {
			t.Errorf("got PIDs %q and the hooks %q, want %q and no hooks", after, c.hooks(t), before)
		}
	})
	c.kcat(t, "-G", "readers", "-e", "-X", "auto.offset.reset=earliest", "orders")
	wantAll(t, c.kcat(t, "-L"), "__consumer_offsets")
	c.underLoad(t, "up_returns_leadership", c.returnsLeadership)
	c.underLoad(t, "roll_resumes_elsewhere", c.resumesElsewhere)
}

func (c pacingCluster) declare(t *testing.T, keys string) {
	t.Helper()
	check(t, c.write(c.stack, strings.NewReplacer("NET", pacingNet, "KEYS", keys).Replace(pacingConfig)))
}

func (c pacingCluster) kcat(t *testing.T, args ...string) string {
	t.Helper()
	return string(must(exec.CommandContext(t.Context(), "kcat", append([]string{"-b", strings.Join(c.brokers, ",")}, args...)...).Output())(t))
}

// hooks returns the lines that the hooks have logged since the last call.
func (c pacingCluster) hooks(t *testing.T) []string {
	path := filepath.Join(c.dir, "hooks.log")
	text, _ := os.ReadFile(path) // it is absent if none has run
	check(t, os.RemoveAll(path))
	t.Logf("hooks:\n%s", text)
	return slices.Collect(strings.Lines(string(text)))
}

// wantEvenLeaders checks the metadata that was saved before each broker stopped.
func (c pacingCluster) wantEvenLeaders(t *testing.T) {
	t.Helper()
	for _, machine := range []string{"k-1", "k-2", "k-3"} {
		var metadata struct {
			Topics []struct{ Partitions []struct{ Leader int } }
		}
		path, leaders := filepath.Join(c.dir, "metadata-"+machine+".json"), map[int]int{}
		check(t, json.Unmarshal(must(os.ReadFile(path))(t), &metadata))
		check(t, os.Remove(path))
		for _, p := range metadata.Topics[0].Partitions {
			leaders[p.Leader]++
		}
		if t.Logf("leaders before %s stopped: %v", machine, leaders); !maps.Equal(leaders, map[int]int{1: 10, 2: 10, 3: 10}) {
			t.Errorf("got the leader counts %v, want 10 on each broker", leaders)
		}
	}
}

func (c pacingCluster) returnsLeadership(t *testing.T) {
	c.declare(t, "heap: 264m"+pacingHooks)
	wantAll(t, c.run(t, 0, "preview"), "before each  run on this host: echo")
	out := c.run(t, 0, "up --yes --no-verify")
	wantAll(t, out, " ms before and ")
	wantNone(t, out, "cannot restore")
	c.forStack(c.stack).wantReceipt(t)
	c.run(t, 0, "runs show last -o json")
	if hooks := c.hooks(t); len(hooks) != 6 || !slices.Contains(hooks, "before k-2 2 "+c.stack+"\n") {
		t.Errorf("got the hooks %q, want two for each broker", hooks)
	}
	c.wantEvenLeaders(t)
}

// resumesElsewhere lets the hook after the first restart fail, and deletes the run logs to simulate a new CI runner.
func (c pacingCluster) resumesElsewhere(t *testing.T) {
	c.declare(t, "heap: 264m\n      minHealthySeconds: 3"+pacingHooks)
	c.run(t, 0, "up --yes --no-verify")
	fail := filepath.Join(c.dir, "fail")
	check(t, os.WriteFile(fail, nil, 0o600))
	wantAll(t, c.run(t, 1, "roll --yes"), "run the afterRestart hook: exit status 3: consumers are lagging")
	wantAll(t, c.run(t, 0, "runs show last"), "wait while the cluster stays healthy [", "consumers are lagging")
	first := c.hooks(t)
	check(t, os.Remove(fail))
	check(t, os.RemoveAll(filepath.Join(c.dir, ".weir", c.stack, "runs")))
	wantAll(t, c.run(t, 0, "status"), "the rolling restart has not finished")
	wantAll(t, c.run(t, 10, "drift"), "kafka.afterRestart")
	out := c.run(t, 0, "roll --yes")
	wantAll(t, out, "resuming unfinished run", "2 servers restarted")
	wantNone(t, out, "cannot restore")
	if rest := c.hooks(t); len(first) != 2 || len(rest) != 5 || rest[0] != first[1] {
		t.Errorf("got the hooks %q and then %q, want the failed one to be repeated first", first, rest)
	}
	c.wantEvenLeaders(t)
	wantNone(t, c.run(t, 0, "status"), "has not finished")
	c.run(t, 0, "drift")
}
