package provider

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// newRuns returns a Runs for the given options. Run logs are only created if the project has a .weir directory,
// which ops creates. WEIR_ROOT sets the project directory if it is not an ancestor of the provider binary, for
// example because bin is a symlink.
func newRuns(o Options) *Runs {
	r := &Runs{Log: o.Log, Plans: o.Plans, Scripts: o.Scripts}
	if dir, err := findProjectDir(); err == nil {
		if info, statErr := os.Stat(filepath.Join(dir, workDir)); statErr == nil && info.IsDir() {
			r.Root = dir
		}
	}
	return r
}

// findProjectDir returns the directory of the Pulumi project that the engine is running.
func findProjectDir() (dir string, err error) {
	dir = os.Getenv("WEIR_ROOT")
	if dir == "" {
		dir, err = os.Getwd()
	}
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, statErr := os.Stat(filepath.Join(dir, "Pulumi.yaml")); statErr == nil {
			return dir, nil
		}
	}
	return "", errors.Join(errors.New("no Pulumi.yaml found in the project directory or any parent directory"), err)
}

// withRecording attaches a recorder to each engine request. It has to wrap infer, because only this layer knows
// which stack and resource a request is for.
func withRecording(provider p.Provider, runs *Runs) p.Provider {
	read, create, update, remove := provider.Read, provider.Create, provider.Update, provider.Delete
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		ctx, a := runs.Open(ctx, req.Urn, false)
		redactInputs(a, req.Inputs, req.Properties)
		return read(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (res p.CreateResponse, err error) {
		runs.Work(ctx, req.Urn, machine.Create, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			redactInputs(recorder.From(ctx), req.Properties)
			res, err = create(ctx, req)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (res p.UpdateResponse, err error) {
		runs.Work(ctx, req.Urn, machine.Change, req.DryRun, func(ctx context.Context) (*p.InitializationFailed, error) {
			redactInputs(recorder.From(ctx), req.Inputs, req.State)
			res, err = update(ctx, req)
			return res.PartialState, err
		})
		return res, err
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) (err error) {
		runs.Work(ctx, req.Urn, machine.Remove, false, func(ctx context.Context) (*p.InitializationFailed, error) {
			redactInputs(recorder.From(ctx), req.Properties)
			err = remove(ctx, req)
			return nil, err
		})
		return err
	}
	return provider
}

// redactInputs masks the inputs that the program marked as secret, including their quoted form in a systemd
// unit.
func redactInputs(a recorder.Recorder, inputs ...property.Map) {
	for _, m := range inputs {
		for _, text := range programSecrets(property.New(m), false) {
			a.RedactStrings(text, strings.TrimPrefix(systemd.CommandLine([]string{"", text}), `"" `))
		}
	}
}
