package adapter

import (
	"context"
	"strings"
	"sync/atomic"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/message/hint"
)

// WithRecording attaches a recorder to each engine request. It has to wrap infer, because only this layer knows
// which stack and resource a request is for.
func WithRecording(provider p.Provider, runs *recorder.Runs, keys SecretKeys) p.Provider {
	read, create, update, remove, cancel := provider.Read, provider.Create, provider.Update, provider.Delete, provider.Cancel
	var stop interruption
	provider.Cancel = func(ctx context.Context) error {
		stop.requested.Store(true)
		return cancel(ctx)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		ctx, a := runs.Open(ctx, req.Urn, false)
		keys.redactInputs(a, req.Inputs, req.Properties)
		res, err := read(ctx, req)
		return res, stop.explain(ctx, err, nil)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (res p.CreateResponse, err error) {
		runs.Work(ctx, req.Urn, machine.Create, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			keys.redactInputs(recorder.From(ctx), req.Properties)
			res, err = create(ctx, req)
			err = stop.explain(ctx, err, res.PartialState)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (res p.UpdateResponse, err error) {
		runs.Work(ctx, req.Urn, machine.Change, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			keys.redactInputs(recorder.From(ctx), req.Inputs, req.State)
			res, err = update(ctx, req)
			err = stop.explain(ctx, err, res.PartialState)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) (err error) {
		runs.Work(ctx, req.Urn, machine.Remove, false, func(ctx context.Context) (*p.InitializationFailed, error) {
			keys.redactInputs(recorder.From(ctx), req.Properties)
			err = stop.explain(ctx, remove(ctx, req), nil)
			return nil, err
		})
		return err
	}
	return provider
}

// interruption records the engine's Cancel request. The error of a partial failure is only text, so its type does not show that cause.
type interruption struct{ requested atomic.Bool }

// explain adds the next step to a failure that follows Ctrl-C in the Pulumi CLI, and makes it match [context.Canceled].
// err and partial can be nil.
func (i *interruption) explain(ctx context.Context, err error, partial *p.InitializationFailed) error {
	if err == nil || !i.requested.Load() || !recorder.UnderCLI(ctx) {
		return err
	}
	reword := func(text string) string {
		text, _ = hint.Split(text) // the hints for a failure do not apply
		return strings.ReplaceAll(text, context.Canceled.Error(), "the run was interrupted") + "\n" + hint.Line("to resume, run the same command again")
	}
	for n, reason := range reasonsOf(partial) {
		partial.Reasons[n] = reword(reason)
	}
	return formattedError{context.Canceled, reword(hint.Message(err))}
}

// redactInputs masks the inputs that the program marked as secret, including their quoted form in a systemd
// unit.
func (keys SecretKeys) redactInputs(a recorder.Recorder, inputs ...property.Map) {
	for _, m := range inputs {
		for _, text := range keys.programSecrets(property.New(m), false) {
			a.RedactStrings(text, strings.TrimPrefix(systemd.CommandLine([]string{"", text}), `"" `))
		}
	}
}
