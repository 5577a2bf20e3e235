package send

import "math"

// Identity holds the id and epoch by which a broker recognises a producer: under
// them it accepts each sequence number once and in order.
type Identity struct {
	ID    int64
	Epoch int16
}

// nobody is the identity that is sent without idempotence, and before there is an id.
var noIdentity = Identity{-1, -1}

// ownIdentity renews an id that no other process has: its epoch can be raised
// without a request, as Kafka's own producer does (KIP-360).
func bumpEpoch(c connection, prev Identity) (Identity, error) {
	if prev != noIdentity && prev.Epoch < math.MaxInt16 {
		return Identity{prev.ID, prev.Epoch + 1}, nil
	}
	return c.producerID()
}

// advance returns the sequence number n records after this one: they count from 0
// to the largest int32 and then begin again.
func advance(sequence int32, n int) int32 {
	return int32((int64(sequence) + int64(n)) & math.MaxInt32)
}
