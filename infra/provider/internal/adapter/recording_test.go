package adapter

import (
	"context"
	"errors"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/provider/internal/recorder"
	"weir/provision/workstation/runlog"
)

func TestWithRecording_ReportsInterruptionOfPulumiCLI(t *testing.T) {
	const urn resource.URN = "urn:pulumi:test::weir::weir:index:Topic::t"
	const cause = "create topic t: context canceled\nhint: check the brokers"
	for outcome, want := range map[runlog.Outcome]string{
		runlog.Failed:      cause,
		runlog.Interrupted: "create topic t: the run was interrupted\nhint: to resume, run the same command again",
	} {
		runs, ctx := &recorder.Runs{Root: t.TempDir()}, recorder.ForCLI(t.Context(), func(text string) string { return text })
		provider := WithHintsLast(WithRecording(p.Provider{
			Cancel: func(context.Context) error { return nil },
			Update: func(context.Context, p.UpdateRequest) (p.UpdateResponse, error) {
				return p.UpdateResponse{PartialState: &p.InitializationFailed{Reasons: []string{cause}}}, errors.New(cause)
			},
		}, runs, nil))
		if outcome == runlog.Interrupted {
			_ = provider.Cancel(ctx)
		}
		res, err := provider.Update(ctx, p.UpdateRequest{Urn: urn})
		if err == nil || err.Error() != want || res.PartialState.Reasons[0] != want {
			t.Errorf("got the error %q and the reasons %q, want %q", err, res.PartialState.Reasons, want)
		}
		if err := runs.Close(); err != nil {
			t.Fatal(err)
		}
		if got, err := runlog.In(runs.Root, urn.Stack().String()).Runs(); err != nil || len(got) != 1 || got[0].Outcome != outcome {
			t.Errorf("got the runs %+v and the error %v, want one that is %s", got, err, outcome)
		}
	}
}
