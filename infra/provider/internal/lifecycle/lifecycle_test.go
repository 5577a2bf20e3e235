package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
)

func TestUnfinishedReason_ListsPendingMachinesOrEndsWithHint(t *testing.T) {
	stopped := &rollout.Error{Machine: "b", Step: rollout.After, Unchecked: []string{"a"}, Pending: []string{"b", "c"}, Err: errors.Join(context.Canceled, errors.New("look: stopped"))}
	for _, c := range []struct {
		cause error
		want  string
	}{
		{stopped, "the change was interrupted before it finished on a, b, c"},
		{context.Canceled, "the change was interrupted"},
		{errors.New("the disk is full"), "the disk is full"},
		{fmt.Errorf("%w; no changes were made", hint.Wrap(errors.New("a is down"), "run `ops up`")), "a is down; no changes were made\nhint: run `ops up`"},
	} {
		if got := unfinishedReason(c.cause); got != c.want {
			t.Errorf("%v: got %q, want %q", c.cause, got, c.want)
		}
	}
}
