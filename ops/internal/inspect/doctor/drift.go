package doctor

import (
	"context"
	"slices"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// driftTimeout allows for a refresh that waits for unresponsive brokers.
const driftTimeout = time.Minute

// ChangedFile is a managed file that differs from the last applied state.
type ChangedFile struct {
	Machine, Component, Path string
	// Difference describes it in a few words.
	Difference string
}

// ChangedFiles records the managed files of crashed services that have drifted, because they are a likelier cause than
// the error in the journal suggests. inspect is called only if a service has crashed for no known reason.
func (r *Report) ChangedFiles(
	ctx context.Context, found status.Status, inspect func(context.Context) ([]ChangedFile, error),
) {
	crashed := map[string][]string{}
	for _, m := range found.Machines {
		if slices.Contains(slices.Concat(r.wrongMounts, r.fullDisks, r.damaged, r.unfit), m.Name) {
			continue
		}
		for _, v := range m.Services {
			if v.CrashLooping() || v.Active == "failed" {
				crashed[m.Name] = append(crashed[m.Name], v.Component)
			}
		}
	}
	if len(crashed) == 0 || r.quorumLost() || r.ensembleLost || r.needsUpdate { // a repair would not be the first step
		return
	}
	ctx, cancel := timeout.Limit(ctx, driftTimeout)
	defer cancel()
	files, err := inspect(ctx)
	if err != nil {
		r.Skip("machine", "drift", "cannot compare the files of the crashed services: "+err.Error())
		return
	}
	for _, m := range found.Machines {
		var changed []string
		for _, f := range files {
			if f.Machine == m.Name && slices.Contains(crashed[m.Name], f.Component) {
				changed = append(changed, f.Path+" "+f.Difference)
			}
		}
		if len(changed) > 0 {
			r.add("machine", m.Name, Bad, phrase.JoinTruncated(changed, 5), "run `ops repair` to restore the files")
			r.drifted = append(r.drifted, m.Name)
		}
	}
}
