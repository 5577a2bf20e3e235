package machine

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/remote"
)

// Trial tests a service's new files before anything is stopped. A harmless program from the release reads them
// in the service's sandbox, with the service's JVM options.
type Trial struct {
	// Program is the name of an executable in the release's bin directory, and Args are its arguments.
	Program string
	Args    []string
	// Config is the path of a properties file. A copy with the new content is passed as the last argument. If
	// Config is empty, no file is passed.
	Config string
	// DataKey is the key in Config that sets the data directory. The trial overrides it with a temporary
	// directory that contains only DataFile, because the service's user may not own the real one yet.
	DataKey  string
	DataFile File
}

// tryDir holds the files for trials, in one subdirectory per unit.
const tryDir = "/run/weir/try"

// tries returns the services with a Trial that the plan starts with changed files.
func (p Plan) tries() (all []Service) {
	changes := func(target string) bool {
		return slices.ContainsFunc(p.Steps, func(s Step) bool {
			return s.Phase == Switch && s.Action != Remove && (s.Kind == "file" && !s.keepContent || s.Kind == "link") && s.Target == target
		})
	}
	for _, s := range p.Steps {
		if s.Kind == "service" && (s.Action == Start || s.Action == Restart) && s.service.Trial != nil && slices.ContainsFunc(s.service.Watches, changes) {
			all = append(all, *s.service)
		}
	}
	return all
}

// TrialFailed is part of the message of every [TrialError]. The state keeps only the message of a failed change.
const TrialFailed = "no services were changed because the new configuration failed a startup check"

// TrialError explains why a service would fail to start.
type TrialError struct {
	Machine string
	Err     error
}

func (e *TrialError) Error() string {
	return fmt.Sprintf("machine %s: %s: %s", e.Machine, TrialFailed, e.Reason())
}

// Reason returns the output of the failed check.
func (e *TrialError) Reason() string {
	if failed, ok := errors.AsType[*remote.CommandError](e.Err); ok && strings.TrimSpace(failed.Stderr) != "" {
		return strings.TrimSpace(failed.Stderr)
	}
	return e.Err.Error()
}

func (e *TrialError) Unwrap() error { return e.Err }

// Check runs the plan's precheck, and returns its warnings. The plan's stage must be done. The error is a *TrialError
// if the precheck refuses the plan.
func Check(ctx context.Context, r remote.Runner, p Plan) (warnings []string, err error) {
	precheck, err := precheckScript(p)
	if err != nil || precheck.Text == "" {
		return nil, err
	}
	res, err := r.Run(ctx, precheck)
	for line := range strings.Lines(string(res.Stdout)) {
		if warning, ok := strings.CutPrefix(line, "warning: "); ok {
			warnings = append(warnings, remote.Plain(strings.TrimSpace(warning)))
		}
	}
	return warnings, p.trialError(ctx, err)
}

// Try tries the services that the plan starts with new files. It stops nothing, and belongs after [Check], whose errors
// are more specific. The error is a *TrialError if a service would not start.
func Try(ctx context.Context, r remote.Runner, p Plan) error {
	text := tryScript(p)
	if text == "" {
		return nil
	}
	_, err := r.Run(ctx, remote.Script{Step: "try", Text: text, Root: true})
	return p.trialError(ctx, err)
}

// trialError leaves the error of an interrupted script unchanged, because it does not show that the files are invalid.
func (p Plan) trialError(ctx context.Context, err error) error {
	if ended, ok := errors.AsType[*remote.CommandError](err); ok && ended.ExitCode >= 0 && ctx.Err() == nil {
		return &TrialError{Machine: p.Machine, Err: err}
	}
	return err
}

// FindsNothing reports whether the machine has none of the services and data directories that the plan installs.
func (p Plan) FindsNothing() bool { return p.bare }

// hasNothingOf reports whether the machine has neither the component, nor any of its units or data directories.
func (o Observed) hasNothingOf(want State) bool {
	_, installed := o.Manifests[want.Component]
	hasData := func(d Directory) bool {
		_, exists := o.Directories[d.Path]
		return d.Data && exists
	}
	hasService := func(v Service) bool { return v.Takeover != nil || o.Services[v.Unit].Load == "loaded" }
	used := slices.ContainsFunc(want.Directories, hasData) || slices.ContainsFunc(want.Services, hasService)
	return !installed && !used
}

// tryFunctions are the shell functions that run a temporary unit for the trial. A trial that times out counts
// as passed.
const tryFunctions = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
umask 022
reason() { # DIRECTORY UNIT: the line that says why, of the program, or else of systemd
  grep -hsE -m1 '^(Exception in thread|Error|Unrecognized|Could not|Invalid|Improperly|Conflicting)|not supported' "$1/errors" "$1/output" | sed 's/^Exception in thread "[^"]*" [^ :]*: //' | grep . ||
    journalctl --unit "$2" --lines 20 --no-pager --output cat 2>/dev/null | grep -m1 -E 'Failed (to|at)' ||
    tail -n 3 "$1/errors" 2>/dev/null | grep . ||
    systemctl show --property=Result --property=ExecMainStatus "$2" | tr '\n' ' '
}
try() { # UNIT: its trial is staged
  dir=` + tryDir + `/$1 unit=weir-try-$1
  if [ "$(systemctl show --property=NeedDaemonReload --value "$unit" 2>/dev/null)" = yes ]; then systemctl daemon-reload; fi
  if systemctl start "$unit" 2>/dev/null || [ "$(systemctl show --property=Result --value "$unit")" = timeout ]; then status=0
  else status=1; printf '%s: %s\n' "$1" "$(reason "$dir" "$unit" | cut -c1-500)" >&2; fi
  systemctl reset-failed "$unit" 2>/dev/null || true
  rm -rf "$dir" "/run/systemd/system/$unit"
  return "$status"
}
`

// tryScript returns the script for the plan's trials, or "" if there are none.
func tryScript(p Plan) string {
	var b strings.Builder
	put := func(path, content string) {
		fmt.Fprintf(&b, "printf %%s %s >%s\n", remote.Quote(content), remote.Quote(path))
	}
	for _, v := range p.tries() {
		dir, t := tryDir+"/"+v.Unit, v.Trial
		unit, ok := p.desired.file(UnitDir + "/" + v.Unit)
		if !ok {
			continue
		}
		fmt.Fprintf(&b, "mkdir -p %s /run/systemd/system\n", remote.Quote(dir+"/data"))
		command := append([]string{p.program(t.Program)}, t.Args...)
		if config, ok := p.desired.file(t.Config); ok {
			file := dir + "/" + path.Base(config.Path)
			fmt.Fprintf(&b, "install -o %s -g %s -m %s /dev/null %s\n", remote.Quote(config.Owner), remote.Quote(config.Group), octal(config.Mode), remote.Quote(file))
			put(file, config.Content+"\n"+t.DataKey+"="+dir+"/data\n")
			put(dir+"/data/"+t.DataFile.Path, t.DataFile.Content)
			command = append(command, file)
		}
		put("/run/systemd/system/weir-try-"+v.Unit, tryUnit(unit.Content, dir, command))
		fmt.Fprintf(&b, "try %s\n", remote.Quote(v.Unit))
	}
	if b.Len() == 0 {
		return ""
	}
	return tryFunctions + OneAtATime + b.String()
}

// file returns the declared file with the given path.
func (s State) file(path string) (File, bool) {
	i := slices.IndexFunc(s.Files, func(f File) bool { return f.Path == path && path != "" })
	if i < 0 {
		return File{}, false
	}
	return s.Files[i], true
}

// program returns the path of a program in the release that the plan installs.
func (p Plan) program(name string) string {
	for _, r := range p.desired.Releases {
		return r.Dir() + "/bin/" + name
	}
	return name
}

// omittedDirectives matches the unit file lines that a trial drops: the commands, the restart and stop policy,
// the logging configuration and the working directory, which the service's user may not own yet.
var omittedDirectives = regexp.MustCompile(`^(Exec\w+|Restart\w*|TimeoutStopSec|KillMode|SuccessExitStatus|WorkingDirectory)=|^Environment="?KAFKA_LOG4J_OPTS=`)

// initialHeap matches the -Xms option. A trial drops it so that the JVM only reserves its heap and does not
// take memory from running servers.
var initialHeap = regexp.MustCompile(`-Xms\w+ `)

// tryUnit returns a oneshot unit that runs command with the same sandbox as the unit file in text.
func tryUnit(text, dir string, command []string) string {
	_, service, _ := strings.Cut(text, "[Service]\n")
	service, _, _ = strings.Cut(service, "\n[Install]")
	var b strings.Builder
	b.WriteString("[Unit]\nDescription=Trial of a service of weir's\n\n[Service]\nType=oneshot\nTimeoutStartSec=60s\n")
	fmt.Fprintf(&b, "ExecStart=%s\nStandardOutput=file:%s/output\nStandardError=file:%[2]s/errors\n", strings.Join(command, " "), dir)
	for line := range strings.Lines(service) {
		if !omittedDirectives.MatchString(line) {
			b.WriteString(initialHeap.ReplaceAllString(line, ""))
		}
	}
	return b.String()
}
