// Package program provides the code that the job binaries share: exit codes, version information, flag parsing,
// and the metrics and health server.
package program

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/kafkaclient"
)

// Exit codes.
const (
	ExitOK    = 0
	ExitError = 1
	ExitUsage = 2
)

// Version returns the module version from the build information, followed by the commit if it is known.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	version := info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && s.Value != "" {
			version += " (" + s.Value + ")"
		}
	}
	return version
}

// Logger returns a text logger that writes to w.
func Logger(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{ReplaceAttr: kafkaclient.ReadableAuthErrors}))
}

// Flags is the flag set of a job binary.
type Flags struct {
	*flag.FlagSet
	version, check *bool
}

// NewFlags returns a flag set that has only --version and --check. Usage is written to stderr.
func NewFlags(name string, stderr io.Writer) *Flags {
	set := flag.NewFlagSet(name, flag.ContinueOnError)
	set.SetOutput(stderr)
	return &Flags{
		FlagSet: set,
		version: set.Bool("version", false, "print the version and exit"),
		check:   set.Bool("check", false, "validate the flags and exit; the exit code is 2 if they are invalid"),
	}
}

// ValidateOnly reports whether the program is only validating its flags, possibly on a different host than the one
// it will run on. During parsing, it is only true for flags that come after --check.
func (f *Flags) ValidateOnly() bool { return *f.check }

// Read parses args and then calls check, whose error is also treated as a usage error. If done is true, the
// program should exit with code.
func (f *Flags) Read(args []string, stdout io.Writer, check func() error) (code int, done bool) {
	if err := f.parse(args); errors.Is(err, flag.ErrHelp) {
		f.Usage()
		return ExitOK, true
	} else if err != nil {
		f.Usage() // print the usage first, so that the error does not scroll out of view
		return f.usage(err)
	}
	if *f.version {
		fmt.Fprintln(stdout, f.Name(), Version())
		return ExitOK, true
	}
	if f.NArg() > 0 {
		return f.usage(fmt.Errorf("unexpected argument %q: positional arguments are not supported", f.Arg(0)))
	}
	if err := check(); err != nil {
		return f.usage(err)
	}
	return ExitOK, *f.check
}

// parse is like Parse, but prints nothing and ignores leading zeros in integers.
func (f *Flags) parse(args []string) error {
	out, usage := f.Output(), f.Usage
	f.SetOutput(io.Discard)
	f.Usage = func() {}
	numbers := map[*flag.Flag]flag.Value{}
	f.VisitAll(func(fl *flag.Flag) {
		if g, ok := fl.Value.(flag.Getter); ok && isInteger(g.Get()) {
			numbers[fl], fl.Value = fl.Value, decimal{fl.Value}
		}
	})
	defer func() {
		f.SetOutput(out)
		f.Usage = usage
		for fl, value := range numbers {
			fl.Value = value
		}
	}()
	return f.Parse(args)
}

// decimal wraps an integer flag so that leading zeros do not mean octal: 010 is ten.
type decimal struct{ flag.Value }

var leadingZeros = regexp.MustCompile(`^([+-]?)0+([0-9])`)

func (d decimal) Set(text string) error {
	return d.Value.Set(leadingZeros.ReplaceAllString(text, "$1$2"))
}

func isInteger(value any) bool {
	switch value.(type) {
	case int, int64, uint, uint64:
		return true
	}
	return false
}

// Table writes all flags as a Markdown table for the reference manual.
func (f *Flags) Table(w io.Writer) {
	fmt.Fprint(w, "| Flag | Default | Description |\n|---|---|---|\n")
	f.VisitAll(func(fl *flag.Flag) {
		kind, usage := flag.UnquoteUsage(fl)
		name := "`--" + fl.Name + "`"
		if kind != "" {
			name = "`--" + fl.Name + " " + strings.ToUpper(kind) + "`"
		}
		fmt.Fprintf(w, "| %s | %s | %s |\n", name, fl.DefValue, usage)
	})
}

// descPattern extracts the name, help and labels from a prometheus.Desc, which has no accessors for them.
var descPattern = regexp.MustCompile(`fqName: "([^"]*)", help: "([^"]*)".*variableLabels: \{([^}]*)\}`)

// MetricsTable writes all metrics as a Markdown table for the reference manual.
func MetricsTable(w io.Writer, metrics prometheus.Collector) {
	all := make(chan *prometheus.Desc)
	go func() { metrics.Describe(all); close(all) }()
	var rows []string
	for fl := range all {
		parts := descPattern.FindStringSubmatch(fl.String())
		if parts[3] != "" {
			parts[3] = "`" + parts[3] + "`"
		}
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", parts[1], parts[3], parts[2]))
	}
	slices.Sort(rows)
	fmt.Fprint(w, "| Metric | Label | Description |\n|---|---|---|\n"+strings.Join(rows, ""))
}

func (f *Flags) usage(err error) (int, bool) {
	fmt.Fprintf(f.Output(), "%s: %v; see %s --help\n", f.Name(), err, f.Name())
	return ExitUsage, true
}
