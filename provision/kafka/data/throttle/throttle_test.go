package throttle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// Kafka rewrites the whole config of a topic or broker, so one of two concurrent requests would be lost.
func TestGroups_KeepEachSubjectInOneRequest(t *testing.T) {
	all := []Throttle{
		{Broker: 0, Name: adminapi.LeaderRate}, {Broker: 1, Name: adminapi.LeaderRate}, {Broker: 0, Name: adminapi.FollowerRate},
		{Broker: AllBrokers, Name: adminapi.FollowerRate},
	}
	for i := range maxGroup/2 + 1 {
		all = append(all, Throttle{Topic: fmt.Sprint("t", i), Name: adminapi.LeaderReplicas}, Throttle{Topic: fmt.Sprint("t", i), Name: adminapi.FollowerReplicas})
	}
	var sizes []int
	for _, g := range Groups(all) {
		sizes = append(sizes, len(g))
	}
	if want := []int{2, 1, maxGroup + 1, 2}; !slices.Equal(sizes, want) {
		t.Errorf("got groups of %v configs, want %v", sizes, want)
	}
}

func TestValues_PreserveTheOtherOwnersReplicas(t *testing.T) {
	const rebuild = adminapi.RebuildMarker + "50,0:3,1:3"
	for _, c := range []struct{ name, list, value, own, set, removed string }{
		{"rebuild alone", "", rebuild, "", rebuild, ""},
		{"rebuild after a list", "0:1", rebuild, "", "0:1," + rebuild, "0:1"},
		{"rebuild omits covered replicas", "0:1, 1:3", rebuild, "", "0:1, 1:3," + adminapi.RebuildMarker + "50,0:3", "0:1, 1:3"},
		{"rebuild keeps the wildcard", "*", rebuild, "", "*", "*"},
		{"rebuild at a new rate", "0:1," + rebuild, adminapi.RebuildMarker + "75,0:3", rebuild, "0:1," + adminapi.RebuildMarker + "75,0:3", "0:1"},
		{"reassignment during a rebuild", rebuild, "0:2", "", "0:2," + rebuild, rebuild},
		{"next batch during a rebuild", "0:2," + rebuild, "1:2", "0:2", "1:2," + rebuild, rebuild},
	} {
		values, one := Values{adminapi.Topic("t"): {adminapi.FollowerReplicas: c.list}}, Throttle{Topic: "t", Name: adminapi.FollowerReplicas, Value: c.value}
		if got, want := []string{values.Of(one), values.with(one, c.value), values.with(one, "")}, []string{c.own, c.set, c.removed}; !slices.Equal(got, want) {
			t.Errorf("%s: the own part, the list after Set and after Remove are %q, want %q", c.name, got, want)
		}
	}
}

func TestRepeatOnTimeout(t *testing.T) {
	slow, other := fmt.Errorf("broker 1: %w", timeout.NoResponse(t.Context(), time.Second)), errors.New("connection refused")
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		ctx     context.Context
		results []error
	}{
		"slow broker":  {t.Context(), []error{slow, slow, nil}},
		"other error":  {t.Context(), []error{slow, other}},
		"no time left": {expired, []error{slow}},
	} {
		calls := 0
		err := repeatOnTimeout(c.ctx, func() error { calls++; return c.results[calls-1] })
		if want := c.results[len(c.results)-1]; !errors.Is(err, want) || calls != len(c.results) {
			t.Errorf("%s: got %v after %d calls, want %v after %d", name, err, calls, want, len(c.results))
		}
	}
}

func TestRepeatOnTimeout_PausesBetweenAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := timeout.Limit(t.Context(), changeTimeout)
		defer cancel()
		const maxCalls = 200
		immediate, calls := timeout.NoResponse(ctx, time.Second), 0
		err := repeatOnTimeout(ctx, func() error {
			if calls++; calls > maxCalls {
				cancel()
			}
			return immediate
		})
		if !errors.Is(err, immediate) || calls < 2 || calls > maxCalls {
			t.Errorf("got %v after %d calls, want %v after 2 to %d", err, calls, immediate, maxCalls)
		}
	})
}
