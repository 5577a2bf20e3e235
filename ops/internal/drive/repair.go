package drive

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/provider"
	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/revert"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
)

// Repair restricts an update to restoring the applied configuration.
type Repair = provider.Repair

// repairMessage identifies a repair in the stack's history. A repair applies nothing from the checkout that it runs in.
const repairMessage = "ops repair"

// programCLI returns the CLI for the repair of a Cluster resource. Only the user's program can register that resource with its
// parents, dependencies and provider, so the CLI gets the user's settings and plugins. The targets exclude all other resources.
func (s *Stack) programCLI() *cli.CLI {
	run, cluster := s.cli.With(), s.Options.Repair.Cluster
	run.Variables = nil
	for _, v := range os.Environ() {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PULUMI_") && name != "PULUMI_CONFIG_PASSPHRASE" {
			run.Variables = append(run.Variables, Variable{Name: name, Value: value})
		}
	}
	children := resource.NewURN(cluster.Stack(), cluster.Project(), cluster.QualifiedType(), "weir:index:*", cluster.Name()+"/*")
	run.Message, run.Targets = repairMessage, []string{string(cluster), string(children)}
	return run.With(s.Project.Shared(s.Name)...)
}

// markRepair records in the state whether the update that begins is a repair. An unfinished repair and an unfinished edit
// would otherwise look the same. A successful update replaces the outputs, and thereby removes the mark.
func (s *Stack) markRepair(ctx context.Context) error {
	var value any
	if s.Options.Repair != nil {
		value = time.Now().UTC().Format(time.RFC3339)
	} else if s.State().RepairStarted().IsZero() {
		return nil
	}
	_, err := s.Store.Edit(ctx, func(d state.Object) bool { return state.SetOutput(d, state.RepairOutput, value) })
	return err
}

// PartlyApplied reports whether an update other than a repair has begun since the last successful one, so that the cluster
// can have a part of another configuration. An update that only deferred the changes of some machines, or failed its checks, was successful.
func (s *Stack) PartlyApplied(ctx context.Context) (bool, error) {
	saved := s.State()
	repair := saved.RepairStarted()
	if saved.Interrupted() && repair.IsZero() {
		return true, nil
	}
	// An update that fails between two resources leaves a trace only in the history.
	updates, err := s.history(ctx, maxHistory)
	if i := slices.IndexFunc(updates, func(u statestore.Change) bool { return u.Succeeded() || u.Started.Before(saved.VerificationFailed()) }); i >= 0 {
		updates = updates[:i]
	}
	if len(updates) == 0 {
		return false, err
	}
	applied, err := s.Applied(ctx)
	return slices.ContainsFunc(updates, func(u statestore.Change) bool {
		var config map[string]json.RawMessage
		_ = json.Unmarshal(u.Config, &config) // an unreadable configuration counts as a different one
		keys, err := revert.ChangedKeys(applied.Config[clusterKey], config[clusterKey])
		changed := event.Changes(u.ResourceChanges).Any() || saved.Interrupted() && u.Started.After(repair)
		return changed && (s.Options.Repair.OfProgram() || err != nil || len(keys) > 0) // the history does not have a program's edits
	}), err
}
