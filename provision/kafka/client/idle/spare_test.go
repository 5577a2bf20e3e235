package idle

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

func TestDialer_OpensSparesOnlyToDistantNodes(t *testing.T) {
	for name, c := range map[string]struct {
		roundTrip time.Duration
		opened    int
	}{
		"nearby":  {time.Millisecond, 1},
		"distant": {100 * time.Millisecond, 1 + spares},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := timeout.WithDistance(t.Context(), new(timeout.Distance))
				timeout.Observe(ctx, "broker", c.roundTrip)
				n := new(node)
				d := Dialer{Dialer: n, Pool: new(Pool)}
				defer d.Pool.Close()
				var brokers []*sarama.Broker
				for range c.opened { // each keeps its connection
					b, err := rawrequest.Connect(accessOf(d).Config(ctx), address)
					if err != nil {
						t.Fatal(err)
					}
					brokers = append(brokers, b)
					synctest.Wait()
					n.expect(t, c.opened, slices.Repeat([]string{"ApiVersions"}, c.opened)...)
				}
				for _, b := range brokers {
					_ = b.Close()
				}
			})
		})
	}
}
