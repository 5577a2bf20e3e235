package zookeeper

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/go-zookeeper/zk"

	"weir/provision/kafka/client/registry/registrytest"
	"weir/provision/zookeeper/session"
)

func TestTree_ReadsKafkaLayoutInFewRounds(t *testing.T) {
	for name, c := range map[string]struct {
		chroot string
		rounds int
	}{
		"at the root": {rounds: 3},
		"in a chroot": {chroot: "/kafka", rounds: 6},
	} {
		t.Run(name, func(t *testing.T) {
			ensemble := new(registrytest.Ensemble)
			want := map[string]bool{}
			put := func(p string) {
				for p = c.chroot + p; !want[p]; p = path.Dir(p) {
					want[p] = true
					ensemble.Put(p, "")
				}
			}
			put("/brokers/ids/0")
			put("/brokers/topics/being-created")
			put("/config/topics/orders")
			for partition := range 20 {
				put(fmt.Sprintf("/brokers/topics/orders/partitions/%d/state", partition))
			}

			got := tree{}
			rounds := 0
			err := session.Run(t.Context(), ensemble, []string{"zk:2181"}, func(conn *zk.Conn) (err error) {
				for level := []string{"/"}; err == nil && len(level) > 0; rounds++ {
					level, err = got.addLevel(conn, level)
				}
				return err
			})
			if err != nil || rounds != c.rounds {
				t.Errorf("got %v after %d rounds, want %d", err, rounds, c.rounds)
			}
			if !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want))) {
				t.Errorf("got %v, want %v", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
			}
		})
	}
}
