package verify

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

const (
	// keyStoresBound allows for two JVMs on a busy machine: the first check after a boot also compiles the checker.
	keyStoresBound = 20 * time.Second
	keyStoresLimit = keyStoresBound + 2*time.Second
)

// checkKeyStores passes if Kafka's own code, run on each machine, loads the key stores and trust stores that are on disk now and
// the nodes would accept each other with them. It also fails for a renewed file that the machine has rejected.
func checkKeyStores(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("loading the key stores on the machines")
	var wg sync.WaitGroup
	var validated atomic.Int32
	machines := 0
	for _, m := range c.cluster.Machines {
		if c.hasNode(m.Name) {
			r.addMachines(m.Name)
			machines++
			wg.Go(func() {
				if c.keyStoresOf(ctx, m.Name, r) {
					validated.Add(1)
				}
			})
		}
	}
	wg.Wait()
	r.summarize("%s", keyStoresSummary(int(validated.Load()), machines))
}

// keyStoresSummary makes no claim about machines that were not validated.
func keyStoresSummary(validated, machines int) string {
	if validated < machines {
		return fmt.Sprintf("key stores and trust stores validated on %d of %s", validated, phrase.Count(machines, "machine"))
	}
	return "no key store or trust store would prevent a restart"
}

// keyStoresOf checks one machine, and reports whether the validation ran to its end.
func (c *checker) keyStoresOf(ctx context.Context, machine string, r *recorder) bool {
	bounded, cancel := c.bounded(ctx, keyStoresBound, "no result within")
	defer cancel()
	found, err := kafka.StoreChecker(c.cluster.Kafka.Home).Verify(bounded, c.On(machine))
	if err != nil && bounded.Err() != nil && ctx.Err() == nil && c.responders.responded(machine) { // a busy machine is not a fault
		f := report.Unchecked(machine, "the key stores", context.Cause(bounded))
		f.Next = "`ops verify --only keystores --timeout 2m`"
		r.fail(f)
		return false
	}
	if failed, is := errors.AsType[*remote.CommandError](err); is && failed.ExitCode > 0 {
		r.fail(report.Finding{Machine: machine, Found: "cannot validate the key stores: " + failed.Reason(), Expected: "a working Java and Kafka installation", Next: "`ops drift`"})
		return false
	}
	if err != nil {
		r.fail(c.unprobedMachines([]status.Machine{{Name: machine, Err: err}})...)
		return false
	}
	c.anyResponded.Store(true)
	if found.Unsupported {
		r.fail(report.Unsupported(machine, "the key stores", "the Java runtime does not have the jdk.compiler module",
			"install a Java runtime that has it, or run `ops verify --skip keystores`"))
	}
	const correct = "correct the file; the machine validates and loads it within five minutes"
	next := report.Repair
	if c.cluster.Kafka.TLS == nil {
		next = correct
	}
	for _, cause := range found.Installed {
		r.fail(report.Finding{Machine: machine, Found: "the node would fail to rejoin the cluster after a restart: " + cause, Expected: "key stores and trust stores that Kafka can use", Next: next})
	}
	for _, cause := range found.Rejected {
		r.fail(report.Finding{Machine: machine, Found: "a renewed file was rejected, so the node keeps the previous copy: " + cause, Expected: "key stores and trust stores that Kafka can use", Next: correct})
	}
	return !found.Unsupported
}
