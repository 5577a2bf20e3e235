package machine

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/machine/properties"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// Service is a systemd unit that should be enabled and running. Its unit file is one of the state's Files.
type Service struct {
	// Unit is the full unit name, such as "weir-kafka.service".
	Unit string
	// Watches lists the file paths and release links whose changes require a restart.
	Watches []string
	// Ports are the TCP ports that the service listens on. A conflict with another process is reported before
	// anything is changed.
	Ports []int
	// PortsFrom names a service that may hold these ports until the same change restarts or removes it.
	PortsFrom string
	// Stopped declares that the unit is installed but disabled and stopped.
	Stopped bool
	// AtBoot declares a oneshot unit that runs at every boot. It is enabled, but its running state is not
	// checked.
	AtBoot bool
	// First describes, for display in plans, the additional work that the component does just before the
	// service first starts.
	First string
	// Needs lists files that exist once the service has been initialized. If one is missing, the service
	// crash-loops, so it is restarted even if it happens to be running.
	Needs []string
	// NeedsVoters is true if the service can shut down cleanly only while a majority of the component's
	// services with Votes set are running.
	NeedsVoters, Votes bool
	// Package names the optional package that provides the service's program.
	Package string
	// Takeover lets the service adopt a manually started server. If it is nil, such servers are left untouched.
	Takeover *Takeover
	// Trial specifies how to test the service's new files before anything is stopped. If it is nil, they are
	// not tested.
	Trial *Trial
	// RestartChecks schedule a restart although no file has changed.
	RestartChecks []RestartCheck
	// Auxiliary marks a helper that serves no clients. Gates ignore it, and it starts and restarts without them.
	Auxiliary bool
}

// StopUnit stops a unit and waits for it to exit. If kill is set, the unit gets SIGKILL instead of a graceful
// shutdown.
func StopUnit(ctx context.Context, r remote.Runner, unit string, kill bool) error {
	text := "systemctl stop " + remote.Quote(unit) + "\n"
	if kill { // request a stop first, or systemd would restart the killed unit
		text = fmt.Sprintf("systemctl stop --no-block %[1]s\nsystemctl kill --signal=KILL %[1]s || true\n%[2]ssystemctl reset-failed %[1]s || true\n", remote.Quote(unit), text)
	}
	_, err := r.Run(ctx, remote.Script{Step: "stopping " + unit, Text: text, Root: true})
	return err
}

// ObservedService is the actual state of a unit.
type ObservedService struct {
	Load, Active, Sub string // for example "loaded", "active" and "running"
	Enabled           bool
	NeedReload        bool
	// RestartPending is true if a watched file or release has changed and the service has not been restarted
	// since.
	RestartPending bool
	MainPID        int
	Restarts       int
	// Started is the start time of the main process, accurate to 2 s. It is zero if unknown.
	Started time.Time
	// Outdated lists the watched paths that were modified after the process started, so the process is running
	// with stale content.
	Outdated []string
	// CrashLooping is true if the unit is running but systemd restarted it automatically a short time ago, which
	// suggests a crash loop.
	CrashLooping bool
	// MissingFiles lists the files in Service.Needs that are missing. It is set only for a running unit.
	MissingFiles []string
	// DropIns lists the files in the unit's drop-in directories. DropInRead is true if systemd has loaded a
	// drop-in for the unit, even if the file has since been deleted.
	DropIns    []string
	DropInRead bool
	// RestartReasons holds the result of each of Service.RestartChecks. It is set only for a running unit.
	RestartReasons []RestartReason
}

// Up reports whether the unit is active, activating or reloading.
func (s ObservedService) Up() bool {
	return s.Active == "active" || s.Active == "activating" || s.Active == "reloading"
}

// Running reports whether the unit is active and its process is running. A timer that waits counts as running.
func (s ObservedService) Running() bool {
	return s.Active == "active" && (s.Sub == "running" || s.Sub == "waiting")
}

// serviceProperties are the properties requested from `systemctl show`.
const serviceProperties = "Id,LoadState,ActiveState,SubState,StatusText,UnitFileState,NeedDaemonReload,MainPID,NRestarts,DropInPaths"

// observedUnits returns the declared units, and the undeclared ones that may hold their ports.
func (s State) observedUnits() (units []string) {
	for _, v := range s.Services {
		units = append(units, v.Unit)
	}
	for _, v := range s.Services {
		if v.PortsFrom != "" && !slices.Contains(units, v.PortsFrom) {
			units = append(units, v.PortsFrom)
		}
	}
	return units
}

func observeServices(b *strings.Builder, s State) {
	if len(s.Services) == 0 {
		return
	}
	units := s.observedUnits()
	b.WriteString(unit.RecheckEnabled)
	fmt.Fprintf(b, "echo @services\nshown=$(systemctl show --property=%s -- %s 2>/dev/null)\nprintf '%%s\\n' \"$shown\" | recheck_enabled\n", serviceProperties, remote.QuoteAll(units...))
	observeProcesses(b, s)
	b.WriteString("echo @pending\n")
	for _, u := range units {
		fmt.Fprintf(b, "[ -e %s ] && row %s yes\n", remote.Quote(PendingPath(u)), remote.Quote(u))
	}
	// List listening sockets only if a unit is down, to identify a process that has taken its port.
	if len(s.Requires.Ports) > 0 { // also list them if a running unit will need a new port after its restart
		b.WriteString("down=yes\n")
	}
	b.WriteString(`echo @listeners
if [ -n "$down" ]; then
  if command -v ss >/dev/null; then ss -Hltnp | head -n 500
  else awk '$4 == "0A" { print $2 }' /proc/net/tcp /proc/net/tcp6 | head -n 500; fi
fi
`)
}

// observeProcesses reports the units' main processes. It sets $down if a unit that has ports or can adopt a
// server is not active.
func observeProcesses(b *strings.Builder, s State) {
	var serving []string
	for _, v := range s.Services {
		if len(v.Ports) > 0 || v.Takeover != nil {
			serving = append(serving, v.Unit)
		}
	}
	fmt.Fprintf(b, `echo @processes
process() { if read -r stat <"/proc/$1/stat"; then row "$1" "${stat##*) }"; fi; }
down= unit= state=
while IFS='=' read -r k v; do
  case $k in
  MainPID) [ "$v" = 0 ] || process "$v" 2>/dev/null ;;
  Id) unit=$v ;;
  ActiveState) state=$v ;;
  '') case " %s " in *" $unit "*) [ "$state" = active ] || down=yes ;; esac ;;
  esac
done <<END
$shown

END
`, strings.Join(serving, " "))
}

// readServices parses the output of `systemctl show`, which has one block per unit, identified by Id.
func readServices(s State, a scriptOutput, o *Observed) error {
	block := map[string]string{}
	flush := func() error {
		unit := block["Id"]
		if !slices.Contains(s.observedUnits(), unit) {
			return nil
		}
		v, err := serviceFrom(s, block, o)
		if err != nil {
			return fmt.Errorf("unit %s: %w", unit, err)
		}
		o.Services[unit] = v
		return nil
	}
	for _, line := range append(a["services"], "") {
		if line == "" {
			if err := flush(); err != nil {
				return err
			}
			block = map[string]string{}
			continue
		}
		if k, v, ok := strings.Cut(line, "="); ok {
			block[k] = v
		}
	}
	for _, f := range a.rows("pending", 2) {
		if v, ok := o.Services[f[0]]; ok {
			v.RestartPending = true
			o.Services[f[0]] = v
		}
	}
	return nil
}

func serviceFrom(s State, block map[string]string, o *Observed) (ObservedService, error) {
	v := ObservedService{
		Load: reply.Clip(block["LoadState"]), Active: reply.Clip(block["ActiveState"]), Sub: reply.Clip(block["SubState"]),
		Enabled:    block["UnitFileState"] == "enabled",
		NeedReload: block["NeedDaemonReload"] == "yes",
	}
	v.Active, v.Sub = unit.State(v.Active, v.Sub, block["StatusText"])
	for path := range strings.FieldsSeq(block["DropInPaths"]) {
		v.DropInRead = v.DropInRead || isDropIn(block["Id"], path) && !o.owns(s, path)
	}
	for key, n := range map[string]*int{"MainPID": &v.MainPID, "NRestarts": &v.Restarts} {
		if block[key] == "" {
			continue
		}
		got, err := strconv.Atoi(block[key])
		if err != nil || got < 0 {
			return v, fmt.Errorf("invalid %s %q: not a number", key, block[key])
		}
		*n = got
	}
	return v, nil
}

// clockTick is the time unit in /proc/PID/stat. It is 1/100 s on every architecture, regardless of the kernel's
// internal tick rate.
const clockTick = 10 * time.Millisecond

// startSlack is the uncertainty of a process's start time. The clock, the uptime and file mtimes are all
// reported in whole seconds.
const startSlack = 2 * time.Second

// readOutdated finds the watched files that were modified after their service started. Modification times in
// the future are ignored.
func readOutdated(s State, a scriptOutput, o *Observed) error {
	started := map[int]time.Time{}
	for _, f := range a.rows("processes", 2) {
		pid, err := strconv.Atoi(f[0])
		stat := strings.Fields(f[1])
		if err != nil || len(stat) < 20 || o.Facts.Uptime == 0 {
			continue
		}
		// This is field 22 of stat. The script has removed the first two fields, the PID and the name, which
		// can contain spaces.
		if ticks, err := strconv.ParseInt(stat[19], 10, 53); err == nil && ticks >= 0 {
			started[pid] = o.Facts.Clock.Add(-o.Facts.Uptime).Add(time.Duration(ticks) * clockTick)
		}
	}
	modified := map[string]time.Time{}
	for _, f := range a.rows("stat", 7) {
		if sec, err := strconv.ParseInt(f[6], 10, 64); err == nil {
			modified[f[0]] = time.Unix(sec, 0)
		}
	}
	for _, v := range s.Services {
		is := o.Services[v.Unit]
		if is.MainPID == 0 || !is.Running() {
			continue
		}
		is.Started = started[is.MainPID]
		for _, path := range s.watchedPaths(v) {
			t := modified[path]
			if !is.Started.IsZero() && t.After(is.Started.Add(startSlack)) && !t.After(o.Facts.Clock) && !s.onlyLiveChanges(path, o) {
				is.Outdated = append(is.Outdated, path)
			}
		}
		o.Services[v.Unit] = is
	}
	return nil
}

// crashLoopWindow is longer than a program takes to crash because of missing data or a bad setting.
const crashLoopWindow = time.Minute

// readRecentStarts finds services that started recently and may be crash-looping, and records which of their
// required files are missing. A service that has been running for longer is ignored, because it may still see a
// disk that has been unmounted outside its namespace.
func readRecentStarts(s State, a scriptOutput, o *Observed) error {
	exists := map[string]bool{}
	for _, f := range a.rows("stat", 7) {
		exists[f[0]] = true
	}
	for _, v := range s.Services {
		is := o.Services[v.Unit]
		if !is.Running() || is.Started.IsZero() || is.Started.Before(o.Facts.Clock.Add(-crashLoopWindow)) {
			continue
		}
		is.CrashLooping = is.Restarts > 0
		for _, path := range v.Needs {
			if !exists[path] {
				is.MissingFiles = append(is.MissingFiles, path)
			}
		}
		o.Services[v.Unit] = is
	}
	return nil
}

// onlyLiveChanges reports whether the file at path differs only in settings that do not need a restart.
func (s State) onlyLiveChanges(path string, o *Observed) bool {
	i := slices.IndexFunc(s.Files, func(f File) bool { return f.Path == path })
	return i >= 0 && o.Files[path].SHA256 != Digest(s.Files[i].Content) && live(s.Files[i], o.Files[path])
}

// watchedPaths returns the paths whose mtimes show when the service's watched files last changed. For a release
// link, this includes the release's fingerprint file.
func (s State) watchedPaths(v Service) []string {
	paths := slices.Clone(v.Watches)
	for _, r := range s.Releases {
		if slices.Contains(v.Watches, r.Link()) {
			paths = append(paths, fingerprint(r.Dir()))
		}
	}
	return paths
}

var (
	listenerPort = regexp.MustCompile(`:(\d{1,5})\s`)
	listenerUser = regexp.MustCompile(`users:\(\("([^"]{1,64})",pid=(\d{1,9})`)
)

// readListeners finds the processes that hold the ports of stopped services. The input is either ss output,
// which includes the process, or hexadecimal addresses from /proc/net if ss is not installed.
func readListeners(s State, a scriptOutput, o *Observed) error {
	wanted := map[int]Service{}
	for _, v := range s.Services {
		for _, p := range v.Ports {
			wanted[p] = v
		}
	}
	next := map[int]bool{} // ports that a service will use after its next start
	for _, v := range s.Services {
		for _, p := range s.Requires.Ports[v.Unit] {
			wanted[p], next[p] = v, true
		}
	}
	for _, line := range a["listeners"] {
		port, holder, pid := parseListener(line)
		v, ok := wanted[port]
		if !ok || pid != 0 && pid == o.Services[v.Unit].MainPID {
			continue
		}
		if from := o.Services[v.PortsFrom]; from.Running() && (pid == 0 || pid == from.MainPID) {
			continue
		}
		is := o.Services[v.Unit]
		if is.Running() && (pid == 0 || !next[port]) || pid == 0 && is.Active == "deactivating" { // ss no longer names an exiting process, although it still holds its port
			continue
		}
		o.PortHolders[port] = holder
	}
	return nil
}

func parseListener(line string) (port int, holder string, pid int) {
	holder = "another process"
	if _, hex, ok := strings.Cut(line, ":"); ok && !strings.Contains(line, " ") {
		n, err := strconv.ParseUint(hex, 16, 16)
		if err != nil {
			return 0, "", 0
		}
		return int(n), holder, 0
	}
	m := listenerPort.FindStringSubmatch(line)
	if m == nil {
		return 0, "", 0
	}
	port, _ = strconv.Atoi(m[1])
	if u := listenerUser.FindStringSubmatch(line); u != nil {
		pid, _ = strconv.Atoi(u[2])
		holder = fmt.Sprintf("%s (pid %s)", u[1], u[2])
	}
	return port, holder, pid
}

func (d *differ) services() {
	for _, v := range d.want.Services {
		is := d.is.Services[v.Unit]
		if d.is.Packages[v.Package] != "" {
			v.Package = "" // an earlier run may have marked it as skipped before it was installed manually
		}
		add := func(a Action, detail string) {
			d.add(Step{Phase: Switch, Action: a, Kind: "service", Target: v.Unit, Detail: detail, service: &v, mayCrashLoop: a == Restart && is.CrashLooping})
		}
		for _, p := range is.DropIns {
			d.add(Step{Phase: Switch, Action: Remove, Kind: "stranger", Target: p, Detail: "drop-in, moved to " + AsideDir})
		}
		switch {
		case v.Stopped && (is.Enabled || is.Up()):
			add(Stop, "declared as stopped")
			continue
		case v.Stopped:
			continue
		}
		switch {
		case !is.Enabled:
			add(Enable, "")
		case is.NeedReload: // systemd has loaded an older version of the unit file
			add(Enable, "unit file changed on disk")
		}
		if v.AtBoot {
			continue
		}
		switch {
		case !is.Running() && v.First != "" && (is.Load == "" || is.Load == "not-found"):
			add(Start, "currently "+stateWord(is)+"; "+v.First)
		case !is.Running():
			add(Start, "currently "+stateWord(is))
			d.steps[len(d.steps)-1].waiting = is.Sub == unit.StartCheck
			d.steps[len(d.steps)-1].races = (is.Sub == "auto-restart" || is.Sub == unit.StartCheck) && d.watchChanged(v)
		case is.RestartPending:
			add(Restart, "restart pending from an earlier change")
		case d.watchChanged(v):
			add(Restart, "to pick up changes to "+strings.Join(d.touched(v), ", "))
		case len(is.MissingFiles) > 0:
			add(Restart, strings.TrimSuffix("missing "+strings.Join(is.MissingFiles, ", ")+"; "+v.First, "; "))
		case len(is.Outdated) > 0:
			add(Restart, strings.Join(is.Outdated, ", ")+" changed after the service started")
		case is.DropInRead:
			add(Restart, "to unload removed drop-ins")
		case d.restartReason(v) != "":
			add(Restart, d.restartReason(v))
			d.steps[len(d.steps)-1].Scheduled = true
		}
	}
}

func (d *differ) touched(v Service) []string {
	var paths []string
	for _, p := range v.Watches {
		if d.changed[p] {
			paths = append(paths, p)
		}
	}
	return paths
}

// started returns the earliest start time of the services that watch f. It becomes the file's mtime after a
// live change, so that the services are not later considered outdated.
func (d *differ) started(f File) time.Time {
	var first time.Time
	for _, v := range d.want.Services {
		if t := d.is.Services[v.Unit].Started; slices.Contains(v.Watches, f.Path) && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}

// live reports whether the changes to f affect only dynamically updatable or unused settings.
func live(f File, is ObservedFile) bool {
	if f.lacksOnlyTuning(is) {
		return true
	}
	if len(f.Live)+len(f.Unread) == 0 || !is.Known || is.Kind != "regular file" {
		return false
	}
	was, err := properties.Parse(is.Content)
	if err != nil {
		return false
	}
	will, err := properties.Parse(f.Content)
	if err != nil {
		return false
	}
	for _, line := range f.Unread {
		key, value, one := strings.Cut(line, "=")
		for _, all := range []map[string]string{was, will} {
			if !one || all[key] == value {
				delete(all, key)
			}
		}
	}
	for _, k := range f.Live {
		if strings.HasSuffix(k, ".") {
			for _, all := range []map[string]string{was, will} {
				maps.DeleteFunc(all, func(key, _ string) bool { return strings.HasPrefix(key, k) })
			}
		}
		if _, stays := will[k]; stays {
			delete(was, k)
			delete(will, k)
		}
	}
	return maps.Equal(was, will)
}

func stateWord(is ObservedService) string {
	switch {
	case is.Load == "" || is.Load == "not-found":
		return "not installed"
	case is.Active == "":
		return "unknown"
	case is.Active == "active" || is.Active == "activating":
		return is.Active + " (" + is.Sub + ")"
	}
	return is.Active
}

func (d *drift) service(v Service) {
	is := d.is.Services[v.Unit]
	for _, p := range is.DropIns {
		d.add("stranger", p, "drop-in for "+v.Unit, "no such file (`ops repair` moves it to "+AsideDir+")")
	}
	if len(is.DropIns) > 0 { // already reported above, so exclude them from the service's status
		is.DropIns, is.DropInRead = nil, false
	}
	for _, j := range d.is.Displaced(v) {
		d.add("process", fmt.Sprint(j.PID), describe(j), "no such process (`ops repair` stops it and starts "+v.Unit+" instead)")
	}
	for _, j := range d.is.starters(v) {
		d.add("service", j.Unit, describeStarter(j), "stopped and disabled (replaced by "+v.Unit+")")
	}
	if found := is.Words(v); found != v.Words() {
		d.add("service", v.Unit, found, v.Words())
		d.all[len(d.all)-1].onlyCertificate = is.needsOnlyCertificate(v)
	}
}

// needsOnlyCertificate reports whether a service is enabled and running as desired, but has to restart to load a
// certificate.
func (s ObservedService) needsOnlyCertificate(want Service) bool {
	otherRestart := s.RestartPending || len(s.Outdated) > 0
	asDesired := !want.Stopped && s.Enabled && s.Load != "masked" && s.Running() && len(s.MissingFiles) == 0
	return asDesired && !otherRestart && s.restartReason(nil) != ""
}

// Words describes the desired state of the unit.
func (v Service) Words() string {
	switch {
	case v.Stopped:
		return "stopped"
	case v.AtBoot:
		return "enabled"
	}
	return "enabled, running"
}

// Words describes the actual state of the unit. The result equals want.Words() if the unit is in its desired
// state.
func (s ObservedService) Words(want Service) string {
	if want.Stopped && !s.Enabled && !s.Up() && len(s.DropIns) == 0 {
		return want.Words() // a failed or missing unit also counts as stopped
	}
	words := []string{"not enabled"}
	switch {
	case s.Load == "masked":
		words[0] = "masked"
	case s.Enabled:
		words[0] = "enabled"
	}
	switch {
	case want.AtBoot && s.Active != "": // a oneshot unit is not expected to keep running
	case s.Running():
		words = append(words, "running")
	case s.Active == "" || s.Load == "not-found":
		words = append(words, "not installed")
	case s.Active == "inactive" && s.Load == "loaded" && !s.Enabled:
		words = []string{"stopped"}
	default:
		words = append(words, s.Active+" ("+s.Sub+")")
	}
	for _, p := range s.MissingFiles {
		words = append(words, "missing "+p)
	}
	if s.RestartPending || len(s.Outdated) > 0 {
		words = append(words, "restart pending")
	}
	if reason := s.restartReason(nil); reason != "" {
		words = append(words, "restart due: "+reason)
	}
	if s.NeedReload {
		words = append(words, "unit file changed on disk")
	}
	for _, p := range s.DropIns {
		words = append(words, "drop-in "+Printable(p))
	}
	if s.DropInRead && len(s.DropIns) == 0 {
		words = append(words, "deleted drop-in still loaded")
	}
	return strings.Join(words, ", ")
}
