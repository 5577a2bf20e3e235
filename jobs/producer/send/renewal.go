package send

import (
	"fmt"
	"math"
	"time"

	"weir/jobs/cluster"
)

const (
	// renewInterval is the interval at which a run's identity is renewed, even if there is
	// nothing to send. The coordinator forgets a transactional id for which it has received
	// nothing for transactional.id.expiration.ms, a week by default, and gives the next process
	// of the run another producer id: its marker would not fence off this process. Brokers may
	// be set to less than a week.
	renewInterval = time.Hour
	// memoryLimit limits how long a batch may be sent again: half of the day after
	// which leaders forget a producer (producer.id.expiration.ms), and accept a
	// duplicate as new.
	maxResendAge = 12 * time.Hour
)

// stale reports whether the identity must be renewed before anything new is sent.
func (w *Writer) stale(now time.Time) bool {
	return w.autoRenew && w.generation > 0 && age(now, w.renewed) >= renewInterval
}

// age returns the time since an event, by the clock that has advanced further: the
// monotonic one stands still while a machine is suspended.
func age(now, since time.Time) time.Duration {
	return max(now.Sub(since), now.Round(0).Sub(since.Round(0)))
}

// prolong renews the identity, unless another process has the run. If the cluster
// has forgotten this identity, a new producer id does not tell whether another
// process had the run since.
func renewRun(run string, prev Identity, initialize func(Identity) (Identity, error)) (Identity, error) {
	id, err := initialize(prev)
	if err == nil && id.ID != prev.ID && prev.Epoch < math.MaxInt16-1 { // a new id follows the last epoch
		return prev, &ExpiredError{Run: run}
	}
	return id, err
}

// The request for a producer id, and the version from which on it contains the
// present id (KIP-360, Kafka 2.5): with earlier versions, the last process that
// asks has the run.
const (
	initProducerIDKey = 22
	epochCheckVersion = 3
)

// checks reports whether the coordinator refuses to renew an identity that another
// process has taken.
func (o owner) validatesEpoch() (bool, error) {
	broker, err := o.coordinator()
	if err != nil {
		return false, err
	}
	version, err := (&cluster.Connection{Broker: broker}).Newest(initProducerIDKey, 0, epochCheckVersion)
	if err != nil {
		return false, fmt.Errorf("ask the transaction coordinator: %w", err)
	}
	return version >= epochCheckVersion, nil
}
