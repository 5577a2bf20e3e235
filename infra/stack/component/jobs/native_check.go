package jobs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/config"
	"weir/provision/problem"
	"weir/provision/workstation/programs"
)

const (
	// checkTimeout limits a program's flag check, which normally takes milliseconds.
	checkTimeout = 10 * time.Second
	// exitUsage is the exit code of a program that rejects its flags.
	exitUsage = 2
	// maxFlagErrorBytes limits how much of the program's last output line is shown.
	maxFlagErrorBytes = 1000
)

// Check runs the job's binary to validate its flags.
func (native) Check(ctx context.Context, c config.Config, root string, index int, flags []string) (problems problem.List) {
	j := c.Jobs[index]
	if sent := binaryPath(c, root, j); !config.Readable(sent) {
		problems.Add(fmt.Sprintf("jobs[%d]", index), "job binary %s not found; build it with make build", displayPath(root, sent))
		return problems
	}
	program := localBinary(c, root, j)
	if err := checkFlags(ctx, program, flags); err != nil {
		help := " " + filepath.Base(program) + " --help"
		problems.Add(argsPath(j, index, err.Error()), "%s", strings.Replace(err.Error(), help, " "+displayPath(root, program)+" --help", 1))
	}
	return problems
}

// displayPath returns a program's path relative to the project directory, if possible.
func displayPath(root, program string) string {
	if here, err := filepath.Rel(root, program); err == nil {
		return here
	}
	return program
}

// argsPath returns the config path of the flag mentioned in a program's error message, or the path of args
// itself if no flag is mentioned.
func argsPath(j config.Job, index int, message string) string {
	at := fmt.Sprintf("jobs[%d].args", index)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if regexp.MustCompile("--" + regexp.QuoteMeta(key) + `([^a-zA-Z0-9-]|$)`).MatchString(message) {
			return config.JoinPath(at, key)
		}
	}
	return at
}

// localBinary returns the path of a job's binary for the local architecture, which may differ from the
// machine's.
func localBinary(c config.Config, root string, j config.Job) string {
	local := filepath.Join(programs.JobsDir(root), "jobs", "linux-"+runtime.GOARCH, "weir-"+j.Kind)
	if config.Readable(local) {
		return local
	}
	return binaryPath(c, root, j)
}

// checkFlags returns the program's error message if it rejects the flags. It returns nil if the flags are
// accepted or cannot be checked, because the program does not run on this host or is too old to support
// --check.
func checkFlags(ctx context.Context, program string, flags []string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	run := func(flags ...string) (message string, refused bool) {
		var out bytes.Buffer
		c := exec.CommandContext(ctx, program, append([]string{"--check"}, flags...)...)
		c.Stderr, c.WaitDelay = &out, time.Second
		var exit *exec.ExitError
		refused = errors.As(c.Run(), &exit) && exit.ExitCode() == exitUsage
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		return lines[len(lines)-1], refused
	}
	message, refused := run(flags...)
	if !refused {
		return nil
	}
	if _, old := run(); old {
		return nil
	}
	return errors.New(message[:min(len(message), maxFlagErrorBytes)])
}
