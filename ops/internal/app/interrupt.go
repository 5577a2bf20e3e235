package app

import "context"

// Interruptible returns the result of compute, or an error as soon as ctx ends. It is for work that cannot observe a
// context and needs no cleanup, such as parsing. The abandoned work continues until the process exits.
func Interruptible[T any](ctx context.Context, compute func() (T, error)) (T, error) {
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = compute()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		var none T
		return none, context.Cause(ctx)
	}
}
