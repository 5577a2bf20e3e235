package app

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

// noResources is a Pulumi mock for a program that declares no resources.
type noResources struct{}

func (noResources) NewResource(pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	return "", nil, nil
}

func (noResources) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) { return nil, nil }

// The stack file can be edited between the plan and the update.
func TestAsPlanned_RejectsConfigEditedAfterPlan(t *testing.T) {
	ran := 0
	program := asPlanned(func(*pulumi.Context) error { ran++; return nil }, "Pulumi.demo.yaml")
	run := func(plan bool, config string) error {
		return pulumi.RunErr(program, pulumi.WithMocks("weir", "demo", noResources{}), func(i *pulumi.RunInfo) {
			i.DryRun, i.Config = plan, map[string]string{"weir:cluster": config}
		})
	}
	for i, c := range []struct {
		plan   bool
		config string
		edited bool
	}{
		{false, "a", false}, // without an earlier plan, there is nothing to compare with
		{true, "a", false},
		{false, "b", true},
		{false, "a", false},
		{true, "b", false},
		{false, "b", false},
	} {
		before := ran
		err := run(c.plan, c.config)
		if edited := err != nil && strings.Contains(err.Error(), "Pulumi.demo.yaml or an included file was edited after the plan was computed"); edited != c.edited || (ran == before) != c.edited {
			t.Errorf("run %d: error %v, the program ran: %t; want edited: %t", i, err, ran > before, c.edited)
		}
	}
}
