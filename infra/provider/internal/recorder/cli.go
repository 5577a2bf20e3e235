package recorder

import (
	"context"
	"maps"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/fleet"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

type rendererKey struct{}

// ForCLI marks a request as coming from the Pulumi CLI, which prints messages as they are and shows no plans. render rewrites
// the commands in a message.
func ForCLI(ctx context.Context, render func(string) string) context.Context {
	return context.WithValue(ctx, rendererKey{}, render)
}

// UnderCLI reports whether ctx comes from [ForCLI].
func UnderCLI(ctx context.Context) bool { return ctx.Value(rendererKey{}) != nil }

// Render returns a message as the engine should receive it. ops renders the commands itself.
func Render(ctx context.Context, text string) string {
	if render, ok := ctx.Value(rendererKey{}).(func(string) string); ok {
		return render(text)
	}
	return text
}

// Preview records a plan. Under the Pulumi CLI, it warns about the effects that a diff of the inputs does not show, including
// the plan's note. remarks are harmless additions to that note, which only ops shows.
func Preview(ctx context.Context, plan runlog.Plan, remarks ...string) {
	note := plan.Note
	plan.Note = strings.Join(slices.DeleteFunc(append([]string{note}, remarks...), func(text string) bool { return text == "" }), "; ")
	From(ctx).Plan(plan)
	if !UnderCLI(ctx) || plan.Removal { // a refresh plans the removal of every resource
		return
	}
	if note != "" {
		Warn(ctx, note)
	}
	for _, line := range fleet.DescribeUploads(plan.Plan) {
		p.GetLogger(ctx).Info("the update " + line)
	}
	for _, e := range plan.Expiries {
		Warn(ctx, "the update "+e.String())
	}
	if final := plan.Order.Final; final != "" {
		Warn(ctx, "this step cannot be undone: "+final+"\n"+hint.Line("unless it is already confirmed, run `ops up --yes-finalize`"))
	}
	deferred := map[string]string{}
	for _, m := range plan.Machines {
		if m.Later != "" {
			deferred[m.Machine] = m.Later
		}
	}
	WarnOfDeferral(ctx, "the change will be deferred", deferred)
}

// WarnUnderCLI prints the warnings that ops derives from a plan itself.
func WarnUnderCLI(ctx context.Context, warnings ...string) {
	if !UnderCLI(ctx) {
		return
	}
	for _, text := range warnings {
		Warn(ctx, text)
	}
}

// WarnOfDeferral completes a warning with the machines that miss a change, and the reason for each. It does nothing without any.
func WarnOfDeferral(ctx context.Context, start string, reasons map[string]string) {
	names := slices.Sorted(maps.Keys(reasons))
	if len(names) == 0 {
		return
	}
	text := start + " on " + strings.Join(names, ", ")
	for _, name := range names {
		cause, _ := hint.Split(reasons[name])
		text += "\n  " + name + ": " + strings.TrimPrefix(cause, name+": ")
	}
	Warn(ctx, text+"\n"+hint.Line("once every machine is reachable, run `ops up`"))
}

// Propose records a plan of moves and prints its warnings. Under the Pulumi CLI, it also completes start with the amount of data.
func Propose(ctx context.Context, plan runlog.Plan, start string, moves *reassign.Proposal) {
	if From(ctx).Plan(plan); UnderCLI(ctx) {
		Warn(ctx, start+": "+moves.Summary)
	}
	for _, warning := range moves.Plan.Warnings {
		Warn(ctx, warning)
	}
}
