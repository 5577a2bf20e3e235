package verify

import (
	"math/rand/v2"
	"strconv"
	"time"
)

// newRunID returns a unique run ID. It contains the time, so that the age of leftovers is known, and a random
// part, so that runs in the same second do not collide.
func newRunID(now time.Time) string {
	return strconv.FormatInt(now.Unix(), 10) + "-" + strconv.FormatUint(rand.Uint64(), 36)
}
