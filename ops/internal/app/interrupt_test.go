package app

import (
	"context"
	"errors"
	"testing"
)

func TestInterruptible_AbandonsTheWork(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	release := make(chan struct{})
	defer close(release)
	_, err := Interruptible(ctx, func() (int, error) {
		interrupt()
		<-release
		return 1, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
