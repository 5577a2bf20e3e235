package drive_test

import (
	"slices"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

// The secrets of a Cluster resource are in no stack file, and reach the state in several shapes.
func TestStateSecrets(t *testing.T) {
	s, _ := newStack(t, newProject(t), func(ctx *pulumi.Context) error {
		var r struct{ pulumi.ResourceState }
		if err := ctx.RegisterComponentResource("test:index:Cluster", "events", &r); err != nil {
			return err
		}
		return ctx.RegisterResourceOutputs(&r, pulumi.Map{
			"secrets": pulumi.ToSecret(pulumi.StringMap{"kafka.plugin.licence": pulumi.String("in a map")}),
			"config":  pulumi.Map{"any.name": pulumi.ToSecret(pulumi.String("by itself")), "num.io.threads": pulumi.String("eight")},
			"brokers": pulumi.ToSecret(pulumi.Array{pulumi.Map{"identity": pulumi.String("10.0.0.1"), "connection": pulumi.StringMap{
				"address": pulumi.String("10.0.0.1"), "sudoPassword": pulumi.String("in a list"),
			}}}),
			"users": pulumi.ToSecret(pulumi.Map{"shop": pulumi.StringMap{"mechanism": pulumi.String("SCRAM-SHA-512"), "password": pulumi.String("generated")}}),
		})
	})
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	got, err := s.StateSecrets(t.Context())
	slices.Sort(got)
	if want := []string{"by itself", "generated", "in a list", "in a map"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
