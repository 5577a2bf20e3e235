package drive

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/sig"

	"weir/infra/stack/applied"
	"weir/infra/stack/clusterresource"
	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive/state"
	"weir/provision/inventory"
	"weir/provision/message/hint"
)

// inventoryOutput is the output of a Cluster resource that describes the cluster. Its users output has the same name and
// form as a stack's.
const inventoryOutput = "inventory"

// ComponentError indicates that a command needs a stack file, but the cluster is a Cluster resource of a Pulumi program.
// It has no hint, because the alternative depends on the command.
type ComponentError struct{ subject string }

func (e *ComponentError) Error() string {
	return e.subject + " declared by a Pulumi program, which this command does not support"
}

// CheckStackFileCluster returns an error unless the selected cluster is the one that the stack file declares. It is
// a ComponentError if the cluster is a Cluster resource.
func (p Project) CheckStackFileCluster(stack string) error {
	known, _ := state.Read(p.StateFile(stack)) // the engine reports an unreadable state
	c, err := known.Component(p.Cluster)
	subject := "the clusters of stack " + stack + " are"
	switch {
	case c != nil:
		subject = "cluster " + c.Name() + " is"
	case err == nil || p.Cluster != "":
		return err
	}
	return &ComponentError{subject}
}

// CheckDeclaresCluster returns an error if the project has its own Pulumi program, and file, the contents of the stack
// file, declares no cluster. `ops init` refuses such a project, so only that program can create one.
func (p Project) CheckDeclaresCluster(name string, file []byte) error {
	if !p.HasOwnProgram() {
		return nil
	}
	if _, declared, err := stackfile.WithoutCluster(file); declared || err != nil { // the parser reports err
		return nil
	}
	return hint.Wrap(fmt.Errorf("stack %s has no deployed cluster", name),
		"declare a weir:index:Cluster in the project's program, and run pulumi up (docs/pulumi-cluster.md)")
}

// HasOwnProgram reports whether Pulumi.yaml exists and was not written by weir.
func (p Project) HasOwnProgram() bool {
	text, err := os.ReadFile(p.file())
	return err == nil && !ourProject.Match(text)
}

// Component returns the selected Cluster resource, or nil. [Stack.Cluster] reports an invalid selection.
func (s *Stack) Component() *state.Resource {
	component, _ := s.State().Component(s.Project.Cluster)
	return component
}

// ComponentConfig returns the last applied config of the selected Cluster resource.
func (s *Stack) ComponentConfig(ctx context.Context, src config.Source) (config.Config, error) {
	component, err := s.State().Component(s.Project.Cluster)
	if err != nil {
		return config.Config{}, err
	}
	if component == nil {
		return config.Config{}, fmt.Errorf("stack %s has no Cluster resource", s.Name)
	}
	if component.Outputs[applied.Output] == nil {
		return config.Config{}, hint.Wrap(fmt.Errorf("no update has recorded the inputs of cluster %s", component.Name()),
			"run pulumi up, which also runs the preflight checks")
	}
	applied, err := s.Applied(ctx)
	if err != nil {
		return config.Config{}, err
	}
	config, err := clusterresource.AppliedConfig(applied, component.Name(), s.Store.StateFile(), src)
	if err != nil {
		return config, fmt.Errorf("the applied inputs of cluster %s are not valid on this host: %w", component.Name(), err)
	}
	return config, nil
}

// describedBy returns the cluster from the outputs of a Cluster resource.
func (s *Stack) describedBy(ctx context.Context, component *state.Resource) (c inventory.Cluster, err error) {
	value := component.Outputs[inventoryOutput]
	if value == nil {
		return c, hint.Wrap(fmt.Errorf("cluster %s has not been fully deployed", component.Name()), "run pulumi up")
	}
	if json.Unmarshal(value, new(string)) != nil { // a secret
		outputs, err := s.outputsOf(ctx, component)
		if err != nil {
			return c, err
		}
		value = outputs[inventoryOutput]
	}
	return c, decodeCluster(value, &c)
}

// outputsOf returns a resource's outputs with secrets decrypted.
func (s *Stack) outputsOf(ctx context.Context, r *state.Resource) (outputs map[string]json.RawMessage, err error) {
	var values any
	if s.Project.usesExternalSecrets(s.Name) {
		var out string
		if out, err = s.cli.Output(ctx, "stack", "export", "--show-secrets", "--stack", s.Name); err == nil {
			values, err = exportedOutputs([]byte(out), r.URN)
		}
	} else {
		values, err = s.engine("").ResourceOutputs(ctx, r.URN)
	}
	if err != nil {
		return nil, fmt.Errorf("read the outputs of cluster %s: %s", r.Name(), cause(err.Error()))
	}
	text, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	return outputs, json.Unmarshal(text, &outputs)
}

// exportedOutputs returns a resource's outputs from the output of pulumi stack export --show-secrets.
func exportedOutputs(export []byte, urn string) (any, error) {
	var saved struct {
		Deployment struct {
			Resources []struct {
				URN     string
				Outputs any
			}
		}
	}
	if err := json.Unmarshal(export, &saved); err != nil {
		return nil, err
	}
	for _, r := range saved.Deployment.Resources {
		if r.URN == urn {
			return revealed(r.Outputs)
		}
	}
	return nil, fmt.Errorf("the state has no resource %s", urn)
}

// revealed replaces each exported secret with its value, which it holds as a string of JSON.
func revealed(v any) (_ any, err error) {
	object, ok := v.(map[string]any)
	if !ok {
		return v, nil
	}
	if text, ok := object["plaintext"].(string); ok && object[sig.Key] == sig.Secret {
		var value any
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			return nil, err
		}
		return revealed(value)
	}
	for key, item := range object {
		if object[key], err = revealed(item); err != nil {
			return nil, err
		}
	}
	return object, nil
}
