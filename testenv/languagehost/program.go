package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/constant"
	"github.com/pulumi/pulumi/sdk/v3/go/common/util/executable"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// exitGrace is how long an interrupted program has to exit. It can be short because the program only declares
// resources and has nothing to save.
const exitGrace = 5 * time.Second

// program returns the executable to run: the runtime's `binary` option if set, or else a build of the program's
// directory. Each directory has its own output file, so rebuilding an unchanged program is nearly instant.
func (h *host) program(ctx context.Context, info *pulumirpc.ProgramInfo) (string, error) {
	options := info.GetOptions().AsMap()
	for name, value := range options {
		if _, isString := value.(string); !isString && (name == "binary" || name == "buildTarget") {
			return "", fmt.Errorf("runtime.options.%s in Pulumi.yaml must be a string", name)
		}
	}
	binary, _ := options["binary"].(string)
	if target, _ := options["buildTarget"].(string); target != "" && binary != "" {
		return "", errors.New("runtime.options in Pulumi.yaml has both binary and buildTarget")
	}
	if binary != "" {
		path, err := executable.FindExecutable(binary)
		if err != nil {
			return "", fmt.Errorf("resolve runtime.options.binary in Pulumi.yaml: %w", err)
		}
		return path, nil
	}
	dir := info.GetProgramDirectory()
	path := filepath.Join(h.builds, fmt.Sprintf("program-%x", sha256.Sum256([]byte(dir))))
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-trimpath", "-ldflags", "-s -w", "-o", path, ".")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build in %s: %w\n%s", dir, err, out)
	}
	return path, nil
}

// run runs a program and reports its outcome: success, an error that the program has already reported to the
// engine, or any other error.
func (h *host) run(ctx context.Context, path string, req *pulumirpc.RunRequest) (*pulumirpc.RunResponse, error) {
	environ, err := environment(os.Environ(), h.engine, req)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, path)
	cmd.Dir, cmd.Env = req.GetPwd(), environ
	cmd.Stdout, cmd.Stderr = h.stdout, h.stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = exitGrace
	err = cmd.Run()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return &pulumirpc.RunResponse{}, nil
	case !errors.As(err, &exit):
		return nil, fmt.Errorf("run %s: %w", path, err)
	case exit.ExitCode() == constant.ExitStatusLoggedError:
		return &pulumirpc.RunResponse{Bail: true}, nil
	}
	return &pulumirpc.RunResponse{Error: fmt.Sprintf("the program failed: %v", exit)}, nil
}

// environment returns base plus the variables that the SDK's pulumi.Run reads.
func environment(base []string, engine string, req *pulumirpc.RunRequest) ([]string, error) {
	config, err := json.Marshal(req.GetConfig())
	if err != nil {
		return nil, fmt.Errorf("encode the configuration: %w", err)
	}
	secret, err := json.Marshal(append([]string{}, req.GetConfigSecretKeys()...))
	if err != nil {
		return nil, fmt.Errorf("encode the secret configuration keys: %w", err)
	}
	environ := base[:len(base):len(base)]
	for _, v := range [][2]string{
		{pulumi.EnvOrganization, req.GetOrganization()},
		{pulumi.EnvProject, req.GetProject()},
		{pulumi.EnvPulumiRootDirectory, req.GetInfo().GetRootDirectory()},
		{pulumi.EnvStack, req.GetStack()},
		{pulumi.EnvConfig, strings.TrimPrefix(string(config), "null")},
		{pulumi.EnvConfigSecretKeys, string(secret)},
		{pulumi.EnvDryRun, strconv.FormatBool(req.GetDryRun())},
		{pulumi.EnvParallel, strconv.Itoa(int(req.GetParallel()))},
		{pulumi.EnvMonitor, req.GetMonitorAddress()},
		{pulumi.EnvEngine, engine},
	} {
		if v[1] != "" { // the official host lets the program inherit such a variable
			environ = append(environ, v[0]+"="+v[1])
		}
	}
	return environ, nil
}
