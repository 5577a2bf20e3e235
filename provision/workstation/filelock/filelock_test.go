package filelock

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
)

func TestAcquire_WaitsForHolder(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	if IsHeld(path) {
		t.Error("got a holder of a missing file, want none")
	}
	releaseFirst, err := Acquire(t.Context(), path, nil)
	if err != nil || !IsHeld(path) {
		t.Fatalf("got error %v and held %t, want a held lock", err, IsHeld(path))
	}
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := Acquire(ctx, path, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a canceled wait", err)
	}
	releaseSecond, err := Acquire(t.Context(), path, releaseFirst)
	if err != nil {
		t.Fatal(err)
	}
	releaseSecond()
	if IsHeld(path) {
		t.Error("got a holder after the release, want none")
	}
}
