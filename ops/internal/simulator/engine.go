package simulator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"

	"weir/infra/provider"
	"weir/infra/stack/applied"
	"weir/infra/stack/program"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/engine"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/simulator/model"
	"weir/ops/internal/up/plan"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/workstation/runlog"
)

// This file stands in for the Pulumi engine, which takes longer to start than a whole simulated run. It calls the provider
// for ZooKeeper, the brokers, one topic and the rebalance. Hosts are only recorded, and checked for reachability.

const hostType = "weir:index:Host"

// simulated lists the resources that the provider manages, in the order of their dependencies.
var simulated = []resource.URN{urnOf("weir:index:ZooKeeper", "zookeeper"), urnOf("weir:index:Kafka", "kafka"), urnOf("weir:index:Topic", declaredTopic), urnOf("weir:index:Rebalance", "rebalance")}

func urnOf(token, name string) resource.URN {
	return resource.URN("urn:pulumi:" + stackName + "::" + projectName + "::" + token + "::" + name)
}

// providerContext returns a context with the values that the provider's gRPC server adds, whose keys are not exported.
var providerContext = sync.OnceValue(func() (captured context.Context) {
	server, _ := p.RawServer(provider.Name, provider.Version, p.Provider{Configure: func(ctx context.Context, _ p.ConfigureRequest) error {
		captured = ctx
		return nil
	}})(nil)
	_, _ = server.Configure(context.Background(), &pulumirpc.ConfigureRequest{SendsOldInputs: true, SendsOldInputsToDelete: true})
	return captured
})

// operation is an update or its preview.
type operation struct {
	checkpoint
	weir    p.Provider
	dry     bool
	changes event.Changes

	mu    sync.Mutex
	watch drive.Observer
	// shown collects the events from which ops composes its plan.
	shown plan.Collector
}

// operate implements [drive.Operate].
func (r *run) operate(ctx context.Context, s engine.Stack, options drive.Options, dry bool, watch drive.Observer) error {
	env := &provider.Env{
		Fleet: &fleet.Fleet{Pool: r.world, Holder: "the simulator"}, Direct: r.world, Store: &release.Store{}, Options: options,
		Runs: &provider.Runs{Root: r.dir, Log: options.Log, Plans: options.Plans, Machines: r.world, Commit: func() string { return "" }},
	}
	if r.underCLI && options.Repair == nil { // the operator reads the hints as commands of ops
		env.Driver, env.CLI.Render = provider.PulumiCLI, func(text string, _ hint.Target) string { return text }
	}
	defer env.Close()
	o, began := &operation{checkpoint: checkpoint{file: s.State, sealed: &r.sealed}, dry: dry, changes: event.Changes{}, watch: watch}, time.Now()
	d, err := declarationIn(s.File)
	if err == nil {
		d.inputs = maps.Clone(d.inputs)
		d.inputs[simulated[1]] = r.withInstanceIDs(d.inputs[simulated[1]])
		o.weir, err = provider.New(env)
	}
	if r.updating = !dry; dry {
		r.planned = responses{}
	}
	o.weir = r.planned.reusing(o.weir, dry)
	if err = errors.Join(err, o.load()); err == nil {
		err = o.observeHosts(ctx, r.world, options.Plans)
	}
	if err != nil {
		return err
	}
	cluster, err := o.update(context.WithValue(ctx, operationKey{}, o), d)
	if err != nil {
		o.log("error", "", err.Error())
	}
	o.emit(apitype.EngineEvent{SummaryEvent: &apitype.SummaryEvent{ResourceChanges: maps.Clone(o.changes)}})
	if dry {
		plans, _, _ := runlog.Read(options.Plans) // the command reports an unreadable file
		r.previewed = new(o.shown.Document(stackName, plans))
		return err
	}
	r.logged, _, _ = runlog.Read(options.Log) // checkPreview notices missing steps
	if err == nil {
		r.cluster = cluster
	}
	if err == nil && options.Repair == nil {
		r.begun, r.applied, r.adopting, r.unfinished = r.file, r.file, false, false
	}
	return errors.Join(err, o.save(), o.record(s, d, began, err))
}

// responses holds the provider's responses to the refresh of a preview.
type responses map[resource.URN]response

type response struct {
	at    time.Time
	value p.ReadResponse
	err   error
}

// reusing makes an update reuse the responses of its preview if no virtual time has passed, in which case nothing has changed.
func (all responses) reusing(weir p.Provider, dry bool) p.Provider {
	read := weir.Read
	weir.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		earlier, now := all[req.Urn], time.Now()
		if delete(all, req.Urn); !dry && earlier.at.Equal(now) {
			return earlier.value, earlier.err
		}
		res, err := read(ctx, req)
		if dry {
			all[req.Urn] = response{now, res, err}
		}
		return res, err
	}
	return weir
}

// observeHosts writes the part of the hosts' refresh from which ops learns that a machine is unreachable.
func (o *operation) observeHosts(ctx context.Context, w *model.World, plans string) error {
	if plans == "" {
		return nil
	}
	log, err := runlog.Open(plans)
	for urn := range o.resources {
		if urn.Type() != hostType {
			continue
		}
		m := fleet.MachinePlan{Plan: machine.Plan{Machine: urn.Name()}}
		if err := w.Connect(ctx, hostOf(urn.Name())); err != nil {
			m.Unreachable = err.Error()
		}
		log.Write(runlog.Entry{Resource: "Host " + urn.Name(), Plan: &runlog.Plan{Removal: true, Plan: fleet.Plan{Machines: []fleet.MachinePlan{m}}}})
	}
	return errors.Join(err, log.Close())
}

// update refreshes the resources, and applies a declaration in the engine's order: creations and updates, then the stack's
// outputs, and then deletions.
func (o *operation) update(ctx context.Context, d declaration) (cluster inventory.Cluster, err error) {
	for _, urn := range simulated {
		if err := o.refresh(ctx, urn); err != nil {
			return cluster, err
		}
	}
	declared := slices.Collect(maps.Keys(d.inputs))
	for _, m := range d.inventory.Machines {
		urn := urnOf(hostType, m.Name)
		if declared = append(declared, urn); o.resources[urn] == nil {
			o.announce(apitype.OpCreate, urn)
			o.resources[urn] = &stored{inputs: property.NewMap(map[string]property.Value{
				"machine": property.New(m.Name), "cluster": property.New(d.inventory.Name),
				"connection": property.New(map[string]property.Value{"address": property.New(m.Host.Address)}),
			})}
			o.changes[apitype.OpCreate]++
		}
	}
	for _, urn := range simulated {
		if inputs, wanted := d.inputs[urn]; wanted {
			if err := o.apply(ctx, urn, inputs); err != nil {
				return cluster, err
			}
		}
	}
	if !o.dry {
		cluster = withOutputs(d.inventory, o.resources[simulated[1]].outputs)
		described, _ := json.Marshal(cluster)
		record, _ := json.Marshal(d.record)
		o.outputs = state.Object{
			program.Output: string(described), applied.Output: string(record),
			applied.DigestOutput: d.record.Digest(), program.ListOutput: "",
		}
	}
	for _, urn := range slices.Backward(slices.Sorted(maps.Keys(o.resources))) { // ZooKeeper precedes its hosts
		if !slices.Contains(declared, urn) {
			if err := o.remove(ctx, urn); err != nil {
				return cluster, err
			}
		}
	}
	return cluster, nil
}

func (o *operation) refresh(ctx context.Context, urn resource.URN) error {
	was := o.resources[urn]
	if was == nil {
		return nil
	}
	read, err := o.weir.Read(ctx, p.ReadRequest{ID: urn.Name(), Urn: urn, Properties: was.outputs, Inputs: was.inputs})
	if err != nil && read.PartialState == nil {
		return err
	}
	if read.PartialState != nil {
		o.log("warning", urn, "Refreshed resource is in an unhealthy state:\n* "+strings.Join(read.PartialState.Reasons, "\n* "))
	}
	o.resources[urn] = &stored{read.Inputs, read.Properties, read.PartialState != nil}
	return nil
}

// apply creates or updates a resource, unless it has no diff.
func (o *operation) apply(ctx context.Context, urn resource.URN, declared property.Map) error {
	was, exists := o.resources[urn]
	if !exists {
		was = &stored{}
	}
	checked, err := o.weir.Check(ctx, p.CheckRequest{Urn: urn, State: was.inputs, Inputs: declared})
	for _, failure := range checked.Failures {
		err = errors.Join(err, fmt.Errorf("%s: %s: %s", urn.Name(), failure.Property, failure.Reason))
	}
	inputs := checked.Inputs
	switch {
	case err != nil:
		return err
	case !exists:
		return o.step(apitype.OpCreate, urn, inputs, func() error {
			created, err := o.weir.Create(ctx, p.CreateRequest{Urn: urn, Properties: inputs, DryRun: o.dry})
			return o.store(urn, inputs, inputs, created.Properties, created.PartialState, err)
		})
	case !was.failed:
		diff, err := o.weir.Diff(ctx, p.DiffRequest{ID: urn.Name(), Urn: urn, State: was.outputs, OldInputs: was.inputs, Inputs: inputs})
		if err != nil || !diff.HasChanges {
			was.inputs = inputs
			return err
		}
	}
	return o.step(apitype.OpUpdate, urn, inputs, func() error {
		updated, err := o.weir.Update(ctx, p.UpdateRequest{ID: urn.Name(), Urn: urn, State: was.outputs, OldInputs: was.inputs, Inputs: inputs, DryRun: o.dry})
		return o.store(urn, was.inputs, inputs, updated.Properties, updated.PartialState, err)
	})
}

// store records the provider's response. After a partial failure, the engine keeps the previous inputs.
func (o *operation) store(urn resource.URN, previous, inputs, outputs property.Map, partial *p.InitializationFailed, err error) error {
	switch {
	case partial != nil:
		o.resources[urn] = &stored{inputs: previous, outputs: outputs}
		return errors.New(strings.Join(partial.Reasons, "; "))
	case err == nil:
		o.resources[urn] = &stored{inputs: inputs, outputs: outputs}
	}
	return err
}

func (o *operation) remove(ctx context.Context, urn resource.URN) error {
	was := o.resources[urn]
	return o.step(apitype.OpDelete, urn, was.inputs, func() (err error) {
		if !o.dry && urn.Type() != hostType {
			err = o.weir.Delete(ctx, p.DeleteRequest{ID: urn.Name(), Urn: urn, Properties: was.outputs, OldInputs: was.inputs})
		}
		if err == nil {
			delete(o.resources, urn)
		}
		return err
	})
}

// pendingNames holds the types of pending operations.
var pendingNames = map[apitype.OpType]apitype.OperationType{
	apitype.OpCreate: apitype.OperationTypeCreating, apitype.OpUpdate: apitype.OperationTypeUpdating, apitype.OpDelete: apitype.OperationTypeDeleting,
}

// step calls do while the state has a pending operation for it.
func (o *operation) step(op apitype.OpType, urn resource.URN, inputs property.Map, do func() error) (err error) {
	if o.announce(op, urn); !o.dry {
		err = o.save(state.Object{"type": pendingNames[op], "resource": o.object(urn, stored{inputs: inputs})})
	}
	if err = errors.Join(err, do()); err == nil {
		o.changes[op]++
	}
	return err
}

// record adds an update to the stack's history.
func (o *operation) record(s engine.Stack, d declaration, began time.Time, failed error) error {
	result := apitype.SucceededResult
	if failed != nil {
		result = apitype.FailedResult
	}
	text, err := json.Marshal(state.Object{
		"kind": apitype.UpdateUpdate, "startTime": began.Unix(), "message": s.Message, "config": d.record.Config, "result": result, "resourceChanges": o.changes,
	})
	file := filepath.Join(s.History, fmt.Sprintf("%s-%d.history.json", stackName, time.Now().UnixNano()))
	return errors.Join(err, os.MkdirAll(s.History, 0o700), os.WriteFile(file, text, 0o600))
}

func (o *operation) emit(e apitype.EngineEvent) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.watch(drive.Event{EngineEvent: e})
	o.shown.Event(drive.Event{EngineEvent: e})
}

func (o *operation) announce(op apitype.OpType, urn resource.URN) {
	o.emit(apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: apitype.StepEventMetadata{Op: op, URN: string(urn), Type: string(urn.Type())}}})
}

func (o *operation) log(severity string, urn resource.URN, message string) {
	o.emit(apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{URN: string(urn), Severity: severity, Message: message}})
}

type operationKey struct{}

// logHandler turns the provider's messages into events of the operation in their context. Without an engine, the provider
// logs to the default logger.
type logHandler struct{}

func (logHandler) Enabled(context.Context, slog.Level) bool { return true }
func (h logHandler) WithAttrs([]slog.Attr) slog.Handler     { return h }
func (h logHandler) WithGroup(string) slog.Handler          { return h }

func (logHandler) Handle(ctx context.Context, r slog.Record) error {
	o, known := ctx.Value(operationKey{}).(*operation)
	switch {
	case known && r.Level >= slog.LevelWarn:
		o.log("warning", "", r.Message)
	case known:
		o.log("info", "", r.Message)
	}
	return nil
}

// withOutputs adds the outputs of the Kafka resource to a cluster's description, as the program does.
func withOutputs(c inventory.Cluster, outputs property.Map) inventory.Cluster {
	if c.Kafka.TLS == nil {
		return c
	}
	kafka, tls := *c.Kafka, *c.Kafka.TLS
	tls.Authority = outputs.Get("trust").AsString()
	if security := outputs.Get("security"); security.IsMap() {
		tls.Open = security.AsMap().Get("open").Equals(property.New(true))
	}
	c.Kafka, kafka.TLS = &kafka, &tls
	return c
}
