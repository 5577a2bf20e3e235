package provider

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/stack/applied"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/workstation/programs"
)

// Repair restricts an update whose program declares the last applied configuration. Such an update advances no paused
// procedure, and fails if a file or secret that the configuration refers to has changed.
type Repair struct {
	// RevertTopics also reverts manual changes to existing topics, except to those in KeepTopics.
	RevertTopics bool
	KeepTopics   []string
	// CertificatesOnly updates only the resources that have a certificate to renew or to load, and no other drift.
	CertificatesOnly bool
	// OnBlocked is called, concurrently, if CertificatesOnly skips a resource because of its other drift.
	OnBlocked func(reason string)
	// Cluster is the URN of a Cluster resource, or "" for the cluster in the stack file. Applied replaces that resource's inputs.
	Cluster resource.URN
	Applied applied.Record

	// onlyCertificate maps each [driftKey] of the repair's refreshes to [machine.Difference.OnlyCertificate], which
	// the resource's state does not have.
	onlyCertificate sync.Map
}

// driftKey identifies a difference in the state of a resource.
type driftKey struct{ machine, kind, target string }

// noteDrift records the differences that a refresh has found on a machine. r can be nil.
func (r *Repair) noteDrift(machineName string, differences []machine.Difference) {
	if r == nil {
		return
	}
	for _, d := range differences {
		r.onlyCertificate.Store(driftKey{machineName, d.Kind, d.Target}, d.OnlyCertificate())
	}
}

// OfProgram reports whether the run repairs a Cluster resource, and therefore runs the user's program. r can be nil.
func (r *Repair) OfProgram() bool { return r != nil && r.Cluster != "" }

// keepsTopic reports whether a topic stays as it is, if it exists. r can be nil.
func (r *Repair) keepsTopic(name string) bool {
	return r != nil && (!r.RevertTopics || slices.Contains(r.KeepTopics, name))
}

// withRepair applies the restrictions of env.Repair, if that is set.
func withRepair(provider p.Provider, env *Env) p.Provider {
	check, diff, remove := provider.Check, provider.Diff, provider.Delete
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		if env.Repair.OfProgram() { // the program was edited after the plan
			return hint.Wrap(fmt.Errorf("a repair does not remove %s", req.Urn.Name()), "review the program's changes with `ops preview`")
		}
		return remove(ctx, req)
	}
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		if err != nil || env.Repair == nil || len(res.Failures) > 0 || req.State.Len() == 0 {
			return res, err
		}
		if input := changedInput(req.State, res.Inputs, programs.JobsDir(env.Project)); input != "" {
			err = hint.Wrap(fmt.Errorf("cannot repair %s %s: %s has changed since the last update", req.Urn.Type().Name(), req.Urn.Name(), input),
				"restore it, or review all changes with `ops preview` and apply them with `ops up` (docs/changes.md#repair-a-cluster)")
		}
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		if env.Repair != nil && env.Repair.skips(req, env.kinds.of(req.Urn)) {
			return p.DiffResponse{}, nil
		}
		return diff(ctx, req)
	}
	return provider
}

// changedInput describes an input from outside the stack file that differs from its applied value, or returns "". weir's
// own programs, which are in ownDir, are exempt, because the applied versions are gone once weir is upgraded.
func changedInput(was, now property.Map, ownDir string) string {
	program := adapter.TextAt(now, "binary") + adapter.TextAt(now, "jar")
	switch {
	case differs(was, now, "digest") && !strings.HasPrefix(program, ownDir+string(filepath.Separator)):
		return "its software, which a lock file, an archive or a JAR determines,"
	case adapter.TextAt(now, "tls", "authority") != "" && (differs(was, now, authorityKey, "certificate") || differs(was, now, "chain")):
		return "the CA in " + adapter.TextAt(now, "tls", "authority")
	case differs(was, now, "secrets"), differs(was, now, "secret"), differs(was, now, "password"):
		return "the value of a secret reference"
	}
	return ""
}

// skips reports whether the repair leaves a resource as it is.
func (r *Repair) skips(req p.DiffRequest, d descriptor) bool {
	kind := req.Urn.Type().Name()
	if !r.CertificatesOnly {
		return d.keptByRepair != nil && d.keptByRepair(req)
	}
	due, other := r.classifyDrift(req.State)
	if !due && !differs(req.State, req.Inputs, certificatesKey) && !differs(req.State, req.Inputs, "login", "certificate") && !differs(req.State, req.Inputs, "login", "identity") {
		return true
	}
	if len(other) > 0 {
		r.OnBlocked(fmt.Sprintf("the certificates of %s %s were not renewed, because it also needs another repair: %s", kind, req.Urn.Name(), phrase.JoinTruncated(other, maxListedDrift)))
	}
	return len(other) > 0
}

// maxListedDrift limits the differences that a message lists.
const maxListedDrift = 3

// classifyDrift reports whether a refresh found a node that has to load a certificate, and lists the other differences.
func (r *Repair) classifyDrift(state property.Map) (due bool, other []string) {
	if machines := state.Get("machines"); machines.IsMap() {
		for name := range machines.AsMap().AllStable {
			if adapter.TextAt(state, "machines", name, "unreachable") != "" {
				other = append(other, name+" is unreachable")
			}
		}
	}
	if drift := state.Get("drift"); drift.IsMap() {
		for name, differences := range drift.AsMap().AllStable {
			for _, value := range differences.AsArray().All {
				field := func(name string) string { return adapter.TextAt(value.AsMap(), name) }
				d := machine.Difference{Kind: field("kind"), Target: field("target"), Found: field("found")}
				if only, _ := r.onlyCertificate.Load(driftKey{name, d.Kind, d.Target}); only == true {
					due = true
				} else {
					other = append(other, fmt.Sprintf("%s %s on %s (%s)", machine.Noun(d.Kind), d.Target, name, d.Found))
				}
			}
		}
	}
	return due, other
}

// differs reports whether a nested string, or a map of them, is known in both versions and has different values.
func differs(was, now property.Map, path ...string) bool {
	a, b := adapter.ValueAt(was, path...), adapter.ValueAt(now, path...)
	if a.IsMap() && b.IsMap() {
		for key := range b.AsMap().All {
			if differs(a.AsMap(), b.AsMap(), key) {
				return true
			}
		}
	}
	return a.IsString() && b.IsString() && a.AsString() != b.AsString()
}
