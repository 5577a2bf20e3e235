// Package deploy brings a set of connectors and mirrors to its declared state. Nothing changes until a worker has
// validated all of them.
//
// A set also owns its ACLs and secret files, which would otherwise change before the validation. A record on each worker
// lists the set's connectors and ACLs, so that an interrupted change or a lost state leaves nothing behind.
//
// This package is not part of weir's public API.
package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// Deployment is a declared set, and the means to change it.
type Deployment struct {
	// Cluster is the name of the cluster that owns the machines, and Name identifies the set in it.
	Cluster, Name string
	Set           connector.Set
	// Secrets holds the secrets' values by name. Key is the set's own secret; see [connector.Definition.SecretFile].
	Secrets map[string]string
	Key     string
	// Principal is the workers' principal, or "" if they need no ACLs.
	Principal string

	Workers  *rest.Client
	Brokers  Brokers
	Machines Machines
	// OpenTarget returns a new client for the workers' cluster.
	OpenTarget func(context.Context) (sarama.Client, error)
	// Report receives each completed step, and Warn each warning.
	Report func(machine.Event)
	Warn   func(string)
	// Preview makes a failed connection to a mirror's source a warning, because the same update may create the
	// source's user or listener.
	Preview bool
}

// Brokers changes ACLs and topics. *cluster.Admin implements it.
type Brokers interface {
	Rules(ctx context.Context, principal string) ([]access.Rule, error)
	ChangeRules(ctx context.Context, principal string, batch access.Batch) error
	CheckACLsPropagated(ctx context.Context, principal string, want []access.ACL) error
	Create(ctx context.Context, t kafka.Topic) error
	Delete(ctx context.Context, name string) error
}

// Machines brings the named machines to their desired states.
type Machines func(ctx context.Context, states map[string]machine.State) error

// Plan is the difference between a set and the cluster.
type Plan struct {
	// set is the name of the set.
	set  string
	view rest.View
	// files holds the files of each reachable worker by machine, and skipped holds the reason for each other worker.
	files   map[string]connector.Files
	skipped map[string]error

	definitions []connector.Definition
	// record and secretFiles are the set's files after the change.
	record      connector.Record
	secretFiles []machine.File
	// previous merges the set's records on all workers, and others holds the ACLs of all other sets.
	previous connector.Record
	others   []access.ACL
	granted  []access.ACL
	// user is the workers' Kafka user, which the ACLs belong to.
	user string
}

// Plan inspects the workers, their machines and the ACLs. It changes nothing.
func (d Deployment) Plan(ctx context.Context) (*Plan, error) {
	p := &Plan{set: d.Name, view: d.Workers.View(ctx)}
	if p.view.Err != nil {
		return nil, p.view.Err
	}
	clientKeys, err := p.readFiles(ctx, d)
	if err != nil {
		return nil, err
	}
	p.declare(d, clientKeys)
	if d.Principal == "" {
		return p, nil
	}
	rules, err := d.Brokers.Rules(ctx, d.Principal)
	for _, r := range rules {
		p.granted = append(p.granted, r.ACL)
	}
	return p, err
}

func (p *Plan) readFiles(ctx context.Context, d Deployment) (clientKeys []string, _ error) {
	p.files, p.skipped = map[string]connector.Files{}, map[string]error{}
	workers := d.Workers.Workers()
	found, errs := parallel.Try(workers, func(w rest.Worker) (connector.Files, error) { return connector.ReadFiles(ctx, w.On) })
	for i, files := range found {
		switch name := workers[i].Machine; {
		case errs[i] != nil && p.view.Unhealthy[name] == nil: // a running worker would be assigned tasks without their secrets
			return nil, fmt.Errorf("machine %s: %w", name, errs[i])
		case errs[i] != nil:
			p.skipped[name] = errs[i]
		case len(files.ClientKeys) == 0:
			p.skipped[name] = errors.New("the worker is not installed")
		default:
			p.files[name], clientKeys = files, files.ClientKeys
			p.merge(d.Name, files)
		}
	}
	return clientKeys, nil
}

// merge adds one worker's records. Workers disagree after an interrupted change, or if one was unreachable.
func (p *Plan) merge(own string, files connector.Files) {
	for name, r := range files.Records {
		if name != own {
			p.others = append(p.others, r.ACLs...)
			continue
		}
		p.previous.Mirrors = append(p.previous.Mirrors, r.Mirrors...)
		p.previous.Owned, p.previous.ACLs = union(p.previous.Owned, r.Owned), unionOfACLs(p.previous.ACLs, r.ACLs)
	}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func unionOfACLs(a, b []access.ACL) []access.ACL {
	return slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(a, b)), access.Compare))
}

func (p *Plan) declare(d Deployment, clientKeys []string) {
	p.user, _ = access.ParsePrincipal(d.Principal)
	p.definitions = d.Set.Definitions(d.Secrets, clientKeys)
	p.record = connector.Record{Set: d.Set, SecretFiles: map[string]string{}, Owned: union(d.Set.Names(), nil)}
	if d.Principal != "" {
		p.record.ACLs = d.Set.ACLs()
	}
	for _, def := range p.definitions {
		if len(def.Secret) > 0 {
			file := def.SecretFile(d.Set.SecretsOf(def.Name, d.Secrets), d.Key)
			p.secretFiles, p.record.SecretFiles[def.Name] = append(p.secretFiles, file), file.Path
		}
	}
}

// Assume returns the steps for a cluster in which the set's connectors do not exist yet.
func (d Deployment) Assume() []machine.Step {
	p := &Plan{}
	p.declare(d, nil)
	return p.Steps()
}

func (p *Plan) config(def connector.Definition) map[string]string {
	return def.Config(p.record.SecretFiles[def.Name])
}

// changed returns the connectors that are missing or have another configuration.
func (p *Plan) changed() []connector.Definition {
	return slices.DeleteFunc(slices.Clone(p.definitions), func(def connector.Definition) bool {
		current, exists := p.view.Connector(def.Name)
		return exists && maps.Equal(current.Config, p.config(def))
	})
}

// removed returns the connectors that the set owns but no longer declares.
func (p *Plan) removed() []rest.Connector {
	return slices.DeleteFunc(slices.Clone(p.view.Connectors), func(c rest.Connector) bool {
		return !slices.Contains(p.previous.Owned, c.Name) || slices.Contains(p.record.Owned, c.Name)
	})
}

// aclBatches returns the ACLs to create, or those to delete. ACLs that another set needs are kept.
func (p *Plan) aclBatches(deletions bool) []access.Batch {
	ours := slices.DeleteFunc(slices.Clone(p.previous.ACLs), func(a access.ACL) bool { return slices.Contains(p.others, a) })
	return slices.DeleteFunc(access.Plan(p.granted, ours, p.record.ACLs), func(b access.Batch) bool { return b.Delete != deletions })
}

// Steps returns the changes to connectors and ACLs in the order in which they are applied.
func (p *Plan) Steps() []machine.Step {
	steps := p.aclSteps(p.aclBatches(false)...)
	for _, c := range p.removed() {
		steps = append(steps, removalStep(c.Name))
	}
	for _, def := range p.changed() {
		steps = append(steps, p.step(def))
	}
	return append(steps, p.aclSteps(p.aclBatches(true)...)...)
}

const connectorKind = "connector"

func clusterStep(a machine.Action, kind, target, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: kind, Target: target, Detail: detail}
}

func removalStep(name string) machine.Step {
	return clusterStep(machine.Remove, connectorKind, name, "its offsets are kept")
}

func (p *Plan) step(def connector.Definition) machine.Step {
	current, exists := p.view.Connector(def.Name)
	if !exists {
		return clusterStep(machine.Create, connectorKind, def.Name, def.Plain[rest.ClassKey])
	}
	return clusterStep(machine.Change, connectorKind, def.Name, differingKeys(current.Config, p.config(def)))
}

// shownKeys limits the settings in a message.
const shownKeys = 8

// differingKeys lists settings without their values, because a manually set value can be a secret.
func differingKeys(a, b map[string]string) string {
	keys := slices.DeleteFunc(union(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b))), func(key string) bool {
		x, inA := a[key]
		y, inB := b[key]
		return x == y && inA == inB
	})
	return rest.Summarize(phrase.JoinTruncated(keys, shownKeys))
}

func (p *Plan) aclSteps(batches ...access.Batch) (steps []machine.Step) {
	for _, b := range batches {
		action := machine.Create
		if b.Delete {
			action = machine.Remove
		}
		for _, a := range b.ACLs {
			steps = append(steps, clusterStep(action, "right", p.user, a.String()))
		}
	}
	return steps
}

// Drift returns the differences in connectors and ACLs that [Deployment.Apply] would correct.
func (p *Plan) Drift() (all []machine.Difference) {
	for _, s := range p.Steps() {
		d := machine.Difference{Kind: s.Kind, Target: s.Target, Found: "gone", Expected: "the connector to exist"}
		switch {
		case s.Kind != connectorKind && s.Action == machine.Create:
			d.Found, d.Expected = "missing", s.Detail
		case s.Action == machine.Remove:
			d.Found, d.Expected = "left by an unfinished change", "its removal"
		case s.Action == machine.Change:
			d.Found, d.Expected = "differs in "+s.Detail, "the declared settings"
		}
		all = append(all, d)
	}
	return all
}

// Undeclared returns the names of the connectors that no set owns.
func (p *Plan) Undeclared() (names []string) {
	for _, c := range p.view.Connectors {
		owned := slices.ContainsFunc(slices.Collect(maps.Values(p.files)), func(f connector.Files) bool { return f.Declares(c.Name) })
		if !owned && !slices.Contains(p.record.Owned, c.Name) {
			names = append(names, rest.Summarize(c.Name))
		}
	}
	return names
}

// States returns the set's final files on each reachable worker.
func (d Deployment) States(p *Plan) map[string]machine.State {
	states := map[string]machine.State{}
	for name := range p.files {
		states[name] = d.State(name, append(slices.Clone(p.secretFiles), p.record.File(d.Name))...)
	}
	return states
}

// State returns the state of a machine that has the given files of the set.
func (d Deployment) State(name string, files ...machine.File) machine.State {
	slices.SortFunc(files, func(a, b machine.File) int { return strings.Compare(a.Path, b.Path) })
	return machine.State{Cluster: d.Cluster, Component: "connectors-" + d.Name, Machine: name, Files: files}
}

// Removal returns the plan that removes the whole set.
func (p *Plan) Removal() *Plan {
	empty := *p
	empty.definitions, empty.record, empty.secretFiles = nil, connector.Record{}, nil
	return &empty
}
