package stack_test

import (
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/internals"

	"weir/infra/stack"
	"weir/infra/stack/program"
)

// echoMonitor returns each resource's inputs as its outputs.
type echoMonitor struct{ pulumi.MockResourceMonitor }

func (echoMonitor) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	return args.Name, args.Inputs, nil
}

func TestProgram_ListsOnlyItsOwnEndpoints(t *testing.T) {
	const servers = "10.0.0.1:9092"
	for _, c := range []struct{ name, before, after, want, list string }{
		{name: "no custom output", want: servers, list: "bootstrapServers"},
		{name: "exported earlier", before: "proxy:9092", want: "proxy:9092"},
		{name: "exported later", after: "proxy:9092", want: "proxy:9092"},
		{name: "exported later with the same value", after: servers, want: servers},
	} {
		t.Run(c.name, func(t *testing.T) {
			var outputs map[string]pulumi.Input
			err := pulumi.RunErr(func(ctx *pulumi.Context) error {
				export := func(value string) {
					if value != "" {
						ctx.Export("bootstrapServers", pulumi.String(value).ToStringOutput())
					}
				}
				export(c.before)
				err := stack.ProgramIn(t.TempDir())(ctx)
				export(c.after)
				outputs = ctx.GetCurrentExportMap()
				return err
			}, pulumi.WithMocks("weir", "demo", echoMonitor{}), func(info *pulumi.RunInfo) {
				info.Config = map[string]string{"weir:sshPassword": "password", "weir:cluster": `{"machines": [{"name": "a", "address": "10.0.0.1"}],
					"ssh": {"insecureIgnoreHostKey": true}, "kafka": {"mode": "kraft"}}`}
			})
			if err != nil {
				t.Fatal(err)
			}
			for name, want := range map[string]string{"bootstrapServers": c.want, program.ListOutput: c.list} {
				got, err := internals.UnsafeAwaitOutput(t.Context(), outputs[name].(pulumi.Output))
				if err != nil || got.Value != want || got.Secret {
					t.Errorf("%s: got %v (secret: %t, error: %v), want %q in plaintext", name, got.Value, got.Secret, err, want)
				}
			}
		})
	}
}
