package provider

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/optup"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

func TestEngine_DeletionSparesWhatAnotherResourceManages_WithPulumi(t *testing.T) {
	t.Parallel()
	first, second := startJobHost(t, "m1"), startJobHost(t, "m1")
	binary := fakeBinary(t)
	var name string
	var at *jobHost
	s := newStack(t, func(ctx *pulumi.Context) error {
		_, err := weir.NewJob(ctx, name, jobOn(at, binary))
		return err
	})
	for _, c := range []struct {
		resource string
		at       *jobHost
		stopped  bool
	}{{"producer", first, false}, {"renamed", first, false}, {"moved", second, true}} {
		name, at = c.resource, c.at
		output, err := runUp(t, s)
		if err != nil {
			t.Fatal(err, output)
		}
		if first.stopped() != c.stopped {
			t.Errorf("resource %s: the job on the first machine was stopped: %t, want %t\n%s", name, first.stopped(), c.stopped, output)
		}
	}
}

func TestEngine_ReplacementKeepsWhatItAdopts_WithPulumi(t *testing.T) {
	t.Parallel()
	m := startJobHost(t, "m1")
	s := newStack(t, func(ctx *pulumi.Context) error {
		job := jobOn(m, "")
		_, err := weir.NewHost(ctx, "m1", &weir.HostArgs{Cluster: job.Cluster, Machine: job.Machine, Connection: job.Connection})
		return err
	})
	if output, err := runUp(t, s); err != nil {
		t.Fatal(err, output)
	}
	res, err := s.Up(t.Context(), optup.Replace([]string{"urn:pulumi:test::weir::weir:index:Host::m1"}))
	if err != nil || !strings.Contains(res.StdOut, "nothing is removed from the machines") {
		t.Errorf("got error %v, want the deletion of the replaced host skipped\n%s", err, res.StdOut)
	}
}
