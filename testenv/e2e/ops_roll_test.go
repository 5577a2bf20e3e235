package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/opstest"
)

// brokenStart is the path of a systemd drop-in that prevents the broker from starting.
const brokenStart = "/run/systemd/system/weir-kafka.service.d/zz-broken.conf"

// breakBroker prevents the broker from starting again until repair is called. Automatic restarts are disabled,
// so the broker must then be started explicitly.
func breakBroker(t *testing.T, name string) (repair func()) {
	t.Helper()
	inside(t, name, "sh", "-c", "mkdir -p ${0%/*} && printf '[Service]\\nExecStartPre=/bin/false\\nRestart=no\\n' >$0 && systemctl daemon-reload", brokenStart)
	repair = sync.OnceFunc(func() {
		_, err := machine(name).Exec(context.WithoutCancel(t.Context()), "sh", "-c", "rm -rf ${0%/*} && systemctl daemon-reload", brokenStart)
		if err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		repair()
		_, err := machine(name).Exec(context.WithoutCancel(t.Context()), "sh", "-c", "systemctl reset-failed weir-kafka; systemctl start weir-kafka")
		if err != nil {
			t.Error(err)
		}
	})
	return repair
}

func testRollingRestart_StopsAtFailedBrokerAndResumes(t *testing.T) {
	p := cluster(t)
	began := pids(t, "weir-kafka.service")
	order := dryRoll(t, p)
	if now := pids(t, "weir-kafka.service"); now != began {
		t.Fatalf("after --dry-run: got PIDs %v, want %v", now, began)
	}
	l := startLoad(t, "rolled-by-ops", brokers)
	w := watchISR(t)
	first, broken, last := order[0], order[1], order[2]
	repair := breakBroker(t, broken)

	r := p.mustOps(t, 1, "roll", "--yes", "--reason", "a test")
	wantAll(t, r.stderr, broken, "failed to restart service weir-kafka.service", "rerun `bin/ops roll --stack "+stackName+"` to resume")
	stopped := pids(t, "weir-kafka.service")
	if forMachine(stopped, first) == forMachine(began, first) || forMachine(stopped, last) != forMachine(began, last) {
		t.Errorf("got PIDs %v after %v, want a restart on %s but not on %s", stopped, began, first, last)
	}
	wantAll(t, p.mustOps(t, 10, "status").stdout, "the rolling restart has not finished", "ops roll --stack "+stackName)
	repair()
	wantAll(t, p.mustOps(t, 0, "roll", "--dry-run").stdout,
		"resuming unfinished run ", "-  "+first+"  (already restarted)", "1. "+broken+"  (its broker is not registered)")
	r = p.mustOps(t, 0, "roll", "--yes")
	wantAll(t, r.stdout, "2 servers restarted in")
	ended := pids(t, "weir-kafka.service")
	if forMachine(ended, first) != forMachine(stopped, first) || forMachine(ended, broken) == forMachine(stopped, broken) || forMachine(ended, last) == forMachine(stopped, last) {
		t.Errorf("got PIDs %v after %v, want a restart everywhere but on %s", ended, stopped, first)
	}
	l.finish(t)
	w.finish(t)
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("got other leaders for %v, want the preferred leaders", moved)
	}
	shown := p.mustOps(t, 0, "runs", "show", "last").stdout
	wantAll(t, shown, "roll --stack "+stackName+" --yes", "restart service weir-kafka.service", "2 steps on 2 machines")
	wantNone(t, p.mustOps(t, 0, "roll", "--dry-run").stdout, "resuming unfinished run")
}

// dryRoll returns the order in which a rolling restart would restart the machines.
func dryRoll(t *testing.T, p project) []string {
	t.Helper()
	var plan opstest.RollPlan
	r := p.mustOps(t, 0, "roll", "--dry-run", "-o", "json")
	if err := json.Unmarshal([]byte(r.stdout), &plan); err != nil {
		t.Fatalf("%v:\n%s", err, r.stdout)
	}
	var order []string
	for _, turn := range plan.Parts[0].Order {
		order = append(order, turn.Machine)
	}
	if len(order) != 3 || order[2] != controllerMachine(t) {
		t.Fatalf("got the order %v, want three machines, with the controller last", order)
	}
	return order
}

// forMachine looks up a machine's entry in a per-machine array, using the number at the end of its name.
func forMachine(all [3]string, machine string) string { return all[machine[len(machine)-1]-'1'] }

// isrWatcher records which brokers have out-of-sync replicas during a rolling restart.
type isrWatcher struct {
	stop context.CancelFunc
	done sync.WaitGroup
	// seen holds each distinct set of lagging broker IDs, in the order observed.
	seen []string
}

// watchEvery is the polling interval. It is much shorter than the gap between two restarts, which includes a
// gate check and two SSH scripts.
const watchEvery = 25 * time.Millisecond

func watchISR(t *testing.T) *isrWatcher {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	w := &isrWatcher{stop: stop}
	t.Cleanup(stop)
	w.done.Go(func() {
		for tick := time.NewTicker(watchEvery); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if state, ok := lagging(); ok && (len(w.seen) == 0 || w.seen[len(w.seen)-1] != state) {
				w.seen = append(w.seen, state)
			}
		}
	})
	return w
}

// lagging returns the IDs of the brokers with out-of-sync replicas. It uses the metadata of the first broker
// that responds and is itself in sync, because a freshly started broker has incomplete metadata.
func lagging() (ids string, ok bool) {
	for i, address := range brokers {
		missing, err := laggingBy(address)
		if err == nil && !slices.Contains(missing, int32(i)) {
			return fmt.Sprint(missing), true
		}
	}
	return "", false
}

func laggingBy(address string) ([]int32, error) {
	config := loadConfig()
	config.Net.DialTimeout, config.Net.ReadTimeout = time.Second, time.Second
	broker := sarama.NewBroker(address)
	if err := broker.Open(config); err != nil {
		return nil, err
	}
	defer broker.Close()
	resp, err := broker.GetMetadata(sarama.NewMetadataRequest(config.Version, nil))
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) == 0 {
		return nil, fmt.Errorf("broker %s has no topic metadata yet", address)
	}
	var missing []int32
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			for _, id := range p.Replicas {
				if !slices.Contains(p.Isr, id) && !slices.Contains(missing, id) {
					missing = append(missing, id)
				}
			}
		}
	}
	slices.Sort(missing)
	return missing, nil
}

// finish checks that at most one broker lagged at a time, and that all replicas were back in sync before the
// next restart.
func (w *isrWatcher) finish(t *testing.T) {
	t.Helper()
	w.stop()
	w.done.Wait()
	lagged := map[string]bool{}
	for i, state := range w.seen {
		if strings.Contains(state, " ") {
			t.Errorf("got brokers %s out of sync together, want one at a time; states: %v", state, w.seen)
		}
		if state != "[]" && i > 0 && w.seen[i-1] != "[]" {
			t.Errorf("got broker %s out of sync directly after %s, want a full ISR in between; states: %v", state, w.seen[i-1], w.seen)
		}
		lagged[state] = true
	}
	if len(lagged) != 4 {
		t.Errorf("got the states %v, want each broker out of sync once", w.seen)
	}
}
