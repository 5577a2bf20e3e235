package opsconn

import (
	"context"
	"maps"
	"os"
	"slices"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

func openNetwork(t *testing.T, roles ...kafkatest.Role) *Session {
	t.Helper()
	n := kafkatest.NewNetwork(t, roles...)
	noSSH := func(context.Context, remote.Host) (Connection, error) { return nil, os.ErrDeadlineExceeded }
	s, err := Open(t.Context(), n.Cluster, Options{Network: networktest.New(t), Direct: n, Connect: noSSH})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestQuorum(t *testing.T) {
	const (
		leader, deposed, follower = kafkatest.Leader, kafkatest.DeposedLeader, kafkatest.Follower
		stopped, unreachable      = kafkatest.Stopped, kafkatest.CutOff
	)
	for _, c := range []struct {
		name         string
		roles        []kafkatest.Role
		leader       int32
		leaderless   bool
		down, silent []string
	}{
		{"old leader is cut off", []kafkatest.Role{unreachable, follower, leader}, 2, false, nil, nil},
		{"old leader has not resigned", []kafkatest.Role{deposed, leader, follower}, 1, false, nil, nil},
		{"all deny leading", []kafkatest.Role{follower, follower, follower}, -1, true, nil, nil},
		{"an undeclared voter leads", []kafkatest.Role{stopped, follower, kafkatest.FollowerOfUndeclared}, -1, false, []string{"m0"}, nil},
		{"majority is stopped", []kafkatest.Role{follower, stopped, stopped}, -1, true, []string{"m1", "m2"}, nil},
		{"majority is stopped and the rest unreachable", []kafkatest.Role{unreachable, stopped, stopped}, -1, true, []string{"m1", "m2"}, []string{"m0"}},
		{"majority is unreachable", []kafkatest.Role{follower, unreachable, unreachable}, -1, false, nil, []string{"m1", "m2"}},
		{"unreachable node may lead", []kafkatest.Role{follower, stopped, unreachable}, -1, false, []string{"m1"}, []string{"m2"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, ctx := openNetwork(t, c.roles...), withoutTimeouts(t)
			got := s.Quorum(ctx)
			if got.Leader() != c.leader || got.Leaderless != c.leaderless || !slices.Equal(got.Down, c.down) || !slices.Equal(got.Unresponsive, c.silent) {
				t.Errorf("got leader %d and %+v, want %+v", got.Leader(), got, c)
			}
			if ctx.Err() != nil {
				t.Error("it waited for a forwarded request")
			}
		})
	}
}

func TestAnyMetadata_SkipsBrokerCutOffFromLeader(t *testing.T) {
	s := openNetwork(t, kafkatest.DeposedLeader, kafkatest.DeposedLeader, kafkatest.Leader, kafkatest.Follower, kafkatest.Follower)
	got, err := s.AnyMetadata(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if topic := slices.Collect(maps.Keys(got.Topics))[0]; got.Controller != 2 || topic == "from-0" || topic == "from-1" {
		t.Errorf("got controller %d and topic %s, want controller 2 and the metadata of node 2, 3 or 4", got.Controller, topic)
	}
}
