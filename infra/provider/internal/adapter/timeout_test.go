package adapter

import (
	"context"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/remote/timeout"
)

func TestWithContext_AppliesToEveryRequest(t *testing.T) {
	factors := map[string]float64{}
	recordFactor := func(request string) func(context.Context) { // records the timeout factor that a request sees
		return func(ctx context.Context) { factors[request] = timeout.Factor(ctx) }
	}
	read, remove := recordFactor("read"), recordFactor("delete")
	provider := WithContext(p.Provider{
		Read: func(ctx context.Context, _ p.ReadRequest) (p.ReadResponse, error) {
			read(ctx)
			return p.ReadResponse{}, nil
		},
		Delete: func(ctx context.Context, _ p.DeleteRequest) error { remove(ctx); return nil },
	}, func(ctx context.Context) context.Context { return timeout.With(ctx, 3) })
	_, _ = provider.Read(t.Context(), p.ReadRequest{})
	_ = provider.Delete(t.Context(), p.DeleteRequest{})
	if factors["read"] != 3 || factors["delete"] != 3 {
		t.Errorf("got %v, want 3 for both", factors)
	}
}
