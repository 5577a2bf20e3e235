package restartgate

import (
	"errors"
	"strings"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka/kafkatest"
)

func TestEvaluateStop_DoesNotWaitForAnUncleanElection(t *testing.T) {
	r := Roll{Admin: kafkatest.Broker(t, []int32{1}, []int32{1}, 0), Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}
	for stuck, elr := range map[bool][]int32{true: {3}, false: {3, 2}} {
		_, err := r.evaluateStop(kafkatest.View(kafkatest.Offline([]int32{2}, elr, []int32{2})), "m1")
		_, permanent := errors.AsType[*backoff.PermanentError](err)
		if err == nil || permanent != stuck || strings.Contains(err.Error(), "`ops topic elect --unclean t") != stuck {
			t.Errorf("ELR %v: got %v, permanent: %t", elr, err, permanent)
		}
	}
}
