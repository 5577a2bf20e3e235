package engine

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/pkg/v3/resource/stack"
	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

// Concurrent steps share writes of the state, but none may start before it is recorded as pending.
func TestRun_RecordsConcurrentStepsBeforeTheyStart(t *testing.T) {
	const count = 40
	s := emptyStack(t)
	fake := serveItems(t, s)
	s.Program = func(ctx *pulumi.Context) error {
		for i := range count {
			name := fmt.Sprintf("item%02d", i)
			if err := ctx.RegisterResource(itemType, name, pulumi.Map{"value": pulumi.String(name)}, &pulumi.CustomResourceState{}); err != nil {
				return err
			}
		}
		return nil
	}
	if err := s.Run(t.Context(), apitype.UpdateUpdate, false, func(events.EngineEvent) {}); err != nil {
		t.Fatal(err)
	}
	for i, during := range fake.observed {
		if !strings.Contains(during, "creating "+fake.values[i]) {
			t.Errorf("%s was created while the state was %q", fake.values[i], during)
		}
	}
	if after := describeState(s); len(fake.observed) != count || strings.Count(after, "=") != count || strings.Contains(after, "creating") {
		t.Errorf("got %d calls and the state %q, want %d items", len(fake.observed), after, count)
	}
}

func TestEncodeCheckpoint_MatchesPulumi(t *testing.T) {
	s := emptyStack(t)
	serveItems(t, s)
	s.Program = declareItems(map[string]string{"a": "<&>", "b": "2"})
	if err := s.Run(t.Context(), apitype.UpdateUpdate, false, func(events.EngineEvent) {}); err != nil {
		t.Fatal(err)
	}
	snapshot, err := s.snapshot(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	checkpoint, err := stack.SerializeCheckpoint("demo", snapshot, false)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := compact(checkpoint)
	if got, err := encodeCheckpoint("demo", snapshot); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}
