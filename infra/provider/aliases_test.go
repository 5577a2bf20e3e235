package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

func TestEngine_AliasKeepsClusterResources_WithPulumi(t *testing.T) {
	t.Parallel()
	h := startJobHost(t, "m1").Host()
	type declaration struct {
		resource, parentType, clusterName string
		alias                             func(team pulumi.Resource) pulumi.Alias
	}
	now := declaration{resource: "events"}
	s := newStack(t, func(ctx *pulumi.Context) error {
		var options []pulumi.ResourceOption
		parents := map[string]*pulumi.ResourceState{"shop:index:Team": {}, "shop:index:Region": {}}
		for kind, parent := range parents {
			if err := ctx.RegisterComponentResource(kind, "main", parent); err != nil {
				return err
			}
		}
		if now.parentType != "" {
			options = append(options, pulumi.Parent(parents[now.parentType]))
		}
		if now.alias != nil {
			options = append(options, pulumi.Aliases([]pulumi.Alias{now.alias(parents["shop:index:Team"])}))
		}
		args := &weir.ClusterArgs{
			Machines: weir.ClusterMachineArray{weir.ClusterMachineArgs{
				Name: pulumi.String("m1"), Address: pulumi.String(h.Address), Port: pulumi.Int(h.Port), HostKey: pulumi.String(strings.TrimSpace(h.HostKey)),
				InstanceId: pulumi.String("m1"),
			}},
			Verify:  pulumi.Bool(false),
			Secrets: pulumi.StringMap{"sshPrivateKey": pulumi.String(h.PrivateKey)},
		}
		if now.clusterName != "" {
			args.Name = pulumi.String(now.clusterName)
		}
		_, err := weir.NewCluster(ctx, now.resource, args, options...)
		return err
	})
	if output, err := runUp(t, s); err != nil {
		t.Fatal(err, output)
	}
	byName := func(pulumi.Resource) pulumi.Alias { return pulumi.Alias{Name: pulumi.String("events")} }
	now = declaration{resource: "orders", alias: byName}
	if _, err := s.Preview(t.Context()); !strings.Contains(fmt.Sprint(err), "set the cluster's name to events-test") {
		t.Errorf("with another default name: got error %v, want a refusal", err)
	}
	for _, now = range []declaration{
		{"orders", "", "events-test", byName},
		{"orders", "shop:index:Team", "events-test", func(pulumi.Resource) pulumi.Alias { return pulumi.Alias{NoParent: pulumi.Bool(true)} }},
		{"sales", "shop:index:Region", "events-test", func(team pulumi.Resource) pulumi.Alias {
			return pulumi.Alias{Name: pulumi.String("orders"), Parent: team}
		}},
	} {
		res, err := s.Up(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if changes := *res.Summary.ResourceChanges; changes["create"]+changes["delete"]+changes["replace"] > 0 {
			t.Errorf("resource %s with parent %q: got %v, want no resource created or deleted\n%s", now.resource, now.parentType, changes, res.StdOut)
		}
	}
}
