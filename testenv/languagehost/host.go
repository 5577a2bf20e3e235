package main

import (
	"context"
	"fmt"
	"go/version"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/executable"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/protobuf/types/known/emptypb"
)

// host implements Pulumi's LanguageRuntime gRPC service. Methods that it does not define return Unimplemented,
// which the CLI accepts as it would from an older host.
type host struct {
	pulumirpc.UnimplementedLanguageRuntimeServer

	engine string // address of the engine, passed on to programs
	builds string // output directory for built programs
	// otherLanguage is true if a test has installed this program as the launcher for another language.
	otherLanguage bool

	stdout, stderr io.Writer

	running context.Context // canceled when running programs must exit
	end     context.CancelFunc
}

// GetPluginInfo reports no version, because this is not an official Pulumi release.
func (h *host) GetPluginInfo(context.Context, *emptypb.Empty) (*pulumirpc.PluginInfo, error) {
	return &pulumirpc.PluginInfo{}, nil
}

// GetRequiredPackages returns no packages. The engine locates the provider through Pulumi.yaml when the program
// registers its first resource. Like the official host, it needs Go even for a prebuilt binary.
func (h *host) GetRequiredPackages(ctx context.Context, _ *pulumirpc.GetRequiredPackagesRequest) (*pulumirpc.GetRequiredPackagesResponse, error) {
	if h.otherLanguage {
		return &pulumirpc.GetRequiredPackagesResponse{}, nil
	}
	about, err := h.About(ctx, nil)
	if err != nil {
		return nil, err
	}
	if words := strings.Fields(about.Version); len(words) < 3 || version.Compare(words[2], minGo) < 0 {
		return nil, fmt.Errorf("found %q, but Pulumi needs %s or newer", about.Version, minGo)
	}
	return &pulumirpc.GetRequiredPackagesResponse{}, nil
}

// minGo is the oldest version that the official host accepts.
const minGo = "go1.14"

// About returns the path and version of the Go toolchain that builds programs.
func (h *host) About(ctx context.Context, _ *pulumirpc.AboutRequest) (*pulumirpc.AboutResponse, error) {
	path, err := executable.FindExecutable("go")
	if err != nil {
		return nil, err
	}
	out, err := exec.CommandContext(ctx, path, "version").Output()
	if err != nil {
		return nil, fmt.Errorf("go version: %w", err)
	}
	return &pulumirpc.AboutResponse{Executable: path, Version: strings.TrimSpace(string(out))}, nil
}

// GenerateProgram returns the imported resources' inputs as a comment. pulumi import calls it after it has changed the state, so
// an error would fail a successful import. Pulumi's code generator would take longer to compile than the rest of this program.
func (h *host) GenerateProgram(_ context.Context, req *pulumirpc.GenerateProgramRequest) (*pulumirpc.GenerateProgramResponse, error) {
	text := "// Only Pulumi's own language host generates code. Declare these resources in your program:\n"
	for _, name := range slices.Sorted(maps.Keys(req.GetSource())) {
		text += "// " + strings.ReplaceAll(strings.TrimSpace(req.Source[name]), "\n", "\n// ") + "\n"
	}
	return &pulumirpc.GenerateProgramResponse{Source: map[string][]byte{"main.go": []byte(text)}}, nil
}

// Run runs the project's program to completion. It returns an error if the program cannot be built or started.
// The program's outcome is reported in the response.
func (h *host) Run(ctx context.Context, req *pulumirpc.RunRequest) (*pulumirpc.RunResponse, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.running, cancel)()
	path, err := h.program(ctx, req.GetInfo())
	if err != nil {
		return nil, err
	}
	return h.run(ctx, path, req)
}

// Cancel interrupts the running program. The engine calls it when the user presses Ctrl-C.
func (h *host) Cancel(context.Context, *emptypb.Empty) (*emptypb.Empty, error) {
	h.end()
	return &emptypb.Empty{}, nil
}
