package adapter

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/message/hint"
)

// WithHintsLast formats the provider's errors with [hint.Message]. The engine receives only an error's text, in
// which ops could no longer tell a hint from the text that a wrapping error appended to it. The reasons for a
// partial failure are already strings at this point, so the callers of UnfinishedError format them.
func WithHintsLast(provider p.Provider) p.Provider {
	provider.Check, provider.Diff, provider.Read = hintsLast(provider.Check), hintsLast(provider.Diff), hintsLast(provider.Read)
	provider.Create, provider.Update = hintsLast(provider.Create), hintsLast(provider.Update)
	remove := provider.Delete
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error { return Formatted(remove(ctx, req)) }
	return provider
}

func hintsLast[Req, Res any](handle func(context.Context, Req) (Res, error)) func(context.Context, Req) (Res, error) {
	return func(ctx context.Context, req Req) (Res, error) {
		res, err := handle(ctx, req)
		return res, Formatted(err)
	}
}

// Formatted returns err with its hints at the end of its text. An error without hints, or nil, is unchanged.
func Formatted(err error) error {
	if len(hint.All(err)) == 0 {
		return err
	}
	return formattedError{err, hint.Message(err)}
}

type formattedError struct {
	err  error
	text string
}

func (e formattedError) Error() string { return e.text }
func (e formattedError) Unwrap() error { return e.err }

// reasonsOf returns the reasons for a partial failure, which can be nil.
func reasonsOf(partial *p.InitializationFailed) []string {
	if partial == nil {
		return nil
	}
	return partial.Reasons
}
