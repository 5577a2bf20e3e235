package send

import (
	"fmt"
	"math"
	"time"

	"weir/jobs/kafkaclient"
)

const (
	// renewInterval is how often a run's identity is renewed, even when idle. The coordinator expires an unused
	// transactional ID after transactional.id.expiration.ms, which defaults to a week but may be shorter. The
	// next process of the run would then get a different producer ID, and its marker would not fence this
	// process.
	renewInterval = time.Hour
	// maxResendAge is how long a batch may be retried. It is half of the day after which leaders expire a
	// producer ID (producer.id.expiration.ms) and would accept a duplicate as new.
	maxResendAge = 12 * time.Hour
)

// stale reports whether the identity must be renewed before a new batch is sent.
func (w *Writer) stale(now time.Time) bool {
	return w.autoRenew && w.generation > 0 && age(now, w.renewed) >= renewInterval
}

// age returns the elapsed time according to the monotonic or the wall clock, whichever is greater. The
// monotonic clock stops while the host is suspended.
func age(now, since time.Time) time.Duration {
	return max(now.Sub(since), now.Round(0).Sub(since.Round(0)))
}

// renewRun renews the identity of a run, and fails if another process has taken it over. A different producer
// ID means that the identity expired, so a takeover can no longer be ruled out.
func renewRun(run string, prev Identity, initialize func(Identity) (Identity, error)) (Identity, error) {
	id, err := initialize(prev)
	if err == nil && id.ID != prev.ID && prev.Epoch < math.MaxInt16-1 { // a new ID is expected once the epochs are exhausted
		return prev, &ExpiredError{Run: run}
	}
	return id, err
}

// The InitProducerId API key, and the first version that includes the current producer ID and epoch (KIP-360,
// Kafka 2.5). With earlier versions, whichever process sends the request last owns the run.
const (
	initProducerIDKey = 22
	epochCheckVersion = 3
)

// validatesEpoch reports whether the coordinator refuses to renew an identity that another process has taken
// over.
func (o owner) validatesEpoch() (bool, error) {
	broker, err := o.coordinator()
	if err != nil {
		return false, err
	}
	version, err := (&kafkaclient.Connection{Broker: broker}).HighestVersion(initProducerIDKey, 0, epochCheckVersion)
	if err != nil {
		return false, fmt.Errorf("query transaction coordinator: %w", err)
	}
	return version >= epochCheckVersion, nil
}
