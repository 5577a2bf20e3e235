package topic

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

func TestFollowLeaders(t *testing.T) {
	for _, c := range []struct {
		err            sarama.KError
		settled, reads int32
	}{
		{sarama.ErrNotLeaderForPartition, 2, 3},
		{sarama.ErrOffsetNotAvailable, 1, 2},
		{sarama.ErrLeaderNotAvailable, 2, 1},
		{sarama.ErrNotLeaderForPartition, 1000, int32(leaderChangeTimeout/leaderChangePause) + 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			var reads int32
			refresh := func(context.Context) (cluster.View, error) { return cluster.View{Controller: reads}, nil }
			followLeaders(t.Context(), cluster.View{}, refresh, func(v cluster.View) error {
				if reads++; v.Controller == c.settled {
					return nil
				}
				return rawrequest.JoinErrors(map[Partition]error{{Topic: "t"}: c.err})
			})
			if reads != c.reads {
				t.Errorf("%v until view %d: got %d reads, want %d", c.err, c.settled, reads, c.reads)
			}
		})
	}
}
