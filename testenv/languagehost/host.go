package main

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"

	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/protobuf/types/known/emptypb"
)

// host implements Pulumi's LanguageRuntime gRPC service. Methods that it does not define return Unimplemented,
// which the CLI accepts as it would from an older host.
type host struct {
	pulumirpc.UnimplementedLanguageRuntimeServer

	engine string // address of the engine, passed on to programs
	builds string // output directory for built programs

	stdout, stderr io.Writer

	running context.Context // canceled when running programs must exit
	end     context.CancelFunc
}

// GetPluginInfo reports no version, because this is not an official Pulumi release.
func (h *host) GetPluginInfo(context.Context, *emptypb.Empty) (*pulumirpc.PluginInfo, error) {
	return &pulumirpc.PluginInfo{}, nil
}

// GetRequiredPackages returns no packages. The engine locates the provider through Pulumi.yaml when the program
// registers its first resource.
func (h *host) GetRequiredPackages(context.Context, *pulumirpc.GetRequiredPackagesRequest) (*pulumirpc.GetRequiredPackagesResponse, error) {
	return &pulumirpc.GetRequiredPackagesResponse{}, nil
}

// About returns the path and version of the Go toolchain that builds programs.
func (h *host) About(ctx context.Context, _ *pulumirpc.AboutRequest) (*pulumirpc.AboutResponse, error) {
	path, err := exec.LookPath("go")
	if err != nil {
		return nil, err
	}
	version, err := exec.CommandContext(ctx, path, "env", "GOVERSION").Output()
	if err != nil {
		return nil, fmt.Errorf("go env GOVERSION: %w", err)
	}
	return &pulumirpc.AboutResponse{Executable: path, Version: strings.TrimSpace(string(version))}, nil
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
