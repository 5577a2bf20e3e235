package provider

import (
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

// An in-place rename would orphan the object with the old name.
func TestDiff_RenameForcesReplacement(t *testing.T) {
	for _, kind := range []string{"Job", "SparkJob", "Topic", "User"} {
		was := property.NewMap(object{"name": text("old")})
		res, err := serve(t).Diff(p.DiffRequest{ID: "it", Urn: urn(kind), State: was, OldInputs: was, Inputs: was.Set("name", text("new"))})
		if got := res.DetailedDiff["name"].Kind; err != nil || got != p.UpdateReplace {
			t.Errorf("%s: got %q, %v; want %q", kind, got, err, p.UpdateReplace)
		}
	}
}

func TestJob_RenameStopsOldJobFirst_WithPulumi(t *testing.T) {
	t.Parallel()
	m, binary, name := startJobHost(t, "m1"), fakeBinary(t), "producer"
	s := newStack(t, func(ctx *pulumi.Context) error {
		job := jobOn(m, binary)
		job.Name = pulumi.String(name)
		_, err := weir.NewJob(ctx, "it", job)
		return err
	})
	for _, name = range []string{"producer", "renamed"} {
		if output, err := runUp(t, s); err != nil {
			t.Fatal(err, output)
		}
	}
	all := strings.Join(m.changes, "")
	stopped, started := strings.Index(all, "\nstop "+jobUnit+"\n"), strings.Index(all, "weir-job-renamed.service")
	if stopped < 0 || started < stopped {
		t.Errorf("the old one was stopped at %d, and the new one made at %d of\n%s", stopped, started, all)
	}
}
