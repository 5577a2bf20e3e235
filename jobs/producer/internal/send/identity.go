package send

import "math"

// Identity is a producer ID and epoch. For each identity, a broker accepts every sequence number once and in
// order.
type Identity struct {
	ID    int64
	Epoch int16
}

// noIdentity is used without idempotence, and before a producer ID has been assigned.
var noIdentity = Identity{-1, -1}

// bumpEpoch renews a producer ID that no other process uses. The epoch can be incremented locally without a
// request, as the Java producer does (KIP-360).
func bumpEpoch(c connection, prev Identity) (Identity, error) {
	if prev != noIdentity && prev.Epoch < math.MaxInt16 {
		return Identity{prev.ID, prev.Epoch + 1}, nil
	}
	return c.producerID()
}

// advance returns the sequence number n records later. Sequence numbers wrap to 0 after math.MaxInt32.
func advance(sequence int32, n int) int32 {
	return int32((int64(sequence) + int64(n)) & math.MaxInt32)
}
