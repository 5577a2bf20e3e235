package up

import (
	"context"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

// AnonymousAccessError ends an update that has applied its plan, while a secured cluster still accepts anonymous
// clients. It has already been reported.
type AnonymousAccessError struct{ app.CheckError }

// Unwrap returns the failed check.
func (e AnonymousAccessError) Unwrap() error { return e.CheckError }

// checkAuthentication fails while the declared authentication is not enforced, even if the verification is skipped.
func (r *run) checkAuthentication(context.Context) error {
	if k := r.cluster.Kafka; k == nil || k.TLS == nil || !k.TLS.Open {
		return nil
	}
	const found = "authentication is not enforced yet: unauthenticated clients are still accepted, and are super users"
	next := "once all clients authenticate, run `ops up` again (docs/clients.md#secure-a-running-cluster)"
	r.Console.Warn(r.ExpandCommands(found + "\n" + hint.Line(next)))
	return AnonymousAccessError{app.CheckError{Code: exit.Unhealthy, Found: []string{found}}}
}
