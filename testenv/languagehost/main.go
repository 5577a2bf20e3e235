// Command languagehost lets the Pulumi CLI run Go programs when Pulumi's own language host is not installed. It
// implements the subset of the protocol that `preview`, `up`, `refresh`, `import` and `destroy` use.
//
// A full Pulumi installation includes pulumi-language-go, which should be preferred. However, it is not
// published as a Go module, so a CLI built from its module lacks it. The end-to-end tests build this program
// under that name only if pulumi-language-go is not on PATH, and log that they did. install.sh does the same for `make env`.
//
// Like the official host, it builds the directory named by `main:` or runs the runtime's `binary` option, sets
// the environment that the SDK's pulumi.Run reads, and interprets the program's exit status. Unlike the
// official host, it keeps the built program next to its own executable, which saves the next command several
// seconds of linking.
//
// It does not support `pulumi new`, `install`, `convert` or `package`, plugins and policies written in Go,
// debuggers, code generation, the option `buildTarget`, or discovering a program's required plugins. Pulumi.yaml lists the one plugin that weir's program
// needs.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/rpcutil"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
	"google.golang.org/grpc"
)

// engineCheck is the interval between engine health checks. A killed CLI cannot announce its exit, so without
// them this process would wait forever.
const engineCheck = 5 * time.Second

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := serve(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "languagehost:", err)
		os.Exit(1)
	}
}

// serve handles requests until ctx is done or the engine exits. It writes its port as the first line of stdout,
// followed by the program's output.
func serve(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	if len(args) == 0 {
		return errors.New("missing Pulumi engine address; this program must be started by the Pulumi CLI")
	}
	engine := args[len(args)-1] // any preceding arguments are logging and tracing flags
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := rpcutil.Healthcheck(ctx, engine, engineCheck, cancel); err != nil {
		return fmt.Errorf("start health checks for the engine at %s: %w", engine, err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	h := &host{engine: engine, builds: filepath.Dir(self), stdout: stdout, stderr: stderr}
	h.otherLanguage = slices.Contains([]string{"pulumi-language-nodejs", "pulumi-language-python"}, filepath.Base(self))
	h.running, h.end = context.WithCancel(ctx)
	defer h.end()
	ended := make(chan bool)
	handle, err := rpcutil.ServeWithOptions(rpcutil.ServeOptions{
		Cancel: ended,
		Init: func(s *grpc.Server) error {
			pulumirpc.RegisterLanguageRuntimeServer(s, h)
			return nil
		},
	})
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { close(ended) })
	fmt.Fprintln(stdout, handle.Port)
	return <-handle.Done
}
