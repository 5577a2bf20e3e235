package connect

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Workers that write without transactions cannot be fenced, so Kafka requires an intermediate rolling restart before any
// worker uses them (KIP-618).
const (
	textPrepareExactlyOnce = "rolling restart: set " + ExactlyOnceKey + " to preparing"
	textEnableExactlyOnce  = "rolling restart: enable exactly-once delivery"
)

// maxSettingsBytes limits worker.properties, which has a few kilobytes.
const maxSettingsBytes = 1 << 20

//go:embed settings.sh
var settingsScript string

// exactlyOnce returns the effective value of ExactlyOnceKey. Kafka ignores its case.
func (s Spec) exactlyOnce() string {
	if mode, set := s.Config[ExactlyOnceKey]; set {
		return strings.ToLower(strings.TrimSpace(mode))
	}
	return "enabled"
}

// preparingStates returns the states of the intermediate restart, or nil if the change cannot need one.
func preparingStates(s Spec, previous []Spec) (map[string]machine.State, error) {
	if s.exactlyOnce() != "enabled" || !slices.ContainsFunc(previous, func(before Spec) bool { return before.exactlyOnce() == "disabled" }) {
		return nil, nil
	}
	config := map[string]string{}
	maps.Copy(config, s.Config)
	s.Config, config[ExactlyOnceKey] = config, "preparing"
	return States(s)
}

// Steps returns two rolling restarts while exactly-once delivery is being enabled and a worker may still have it disabled.
func (w *Workers) Steps(ctx context.Context) ([]fleet.Step, error) {
	if w.preparing == nil {
		return nil, nil
	}
	first := fleet.Step{Text: textPrepareExactlyOnce, States: map[string]machine.State{}, Gates: w}
	var machines []remote.Runner
	for _, worker := range w.Client.Workers() {
		first.States[worker.Machine], machines = w.preparing[worker.Machine], append(machines, worker.On)
	}
	for _, r := range w.Leaving {
		first.Leaving = append(first.Leaving, r.Machine())
	}
	disabled, errs := parallel.Try(slices.Concat(machines, w.Leaving), func(on remote.Runner) (bool, error) { return mayRunDisabled(ctx, on) })
	if err := cmp.Or(errs[:len(machines)]...); err != nil { // a leaving machine may be lost
		return nil, err
	}
	last := fleet.Step{Text: textEnableExactlyOnce, Gates: w}
	if !slices.Contains(disabled, true) {
		return []fleet.Step{last}, nil
	}
	return []fleet.Step{first, last}, nil
}

// mayRunDisabled reports whether a machine's worker has exactly-once delivery disabled, or has yet to load its settings.
func mayRunDisabled(ctx context.Context, r remote.Runner) (bool, error) {
	file := dirs().ConfigDir + "/" + workerFile
	text := fmt.Sprintf("file=%s pending=%s\n%s", remote.Quote(file), remote.Quote(machine.PendingPath(Unit)), settingsScript)
	res, err := r.Run(ctx, remote.Script{Step: "read the Connect worker's settings", Text: text, Root: true, Limit: maxSettingsBytes})
	if err != nil {
		return false, err
	}
	state, content, _ := strings.Cut(string(res.Stdout), "\n")
	settings, err := properties.Parse(content)
	if err != nil {
		return false, fmt.Errorf("cannot parse %s on %s: %w", file, r.Machine(), err)
	}
	return state == "pending" || Spec{Config: settings}.exactlyOnce() == "disabled", nil
}
