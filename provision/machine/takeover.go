package machine

import (
	_ "embed"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/provision/machine/process"
	"weir/provision/remote"
)

// Takeover lets a service adopt a manually started Java server that uses the same data directory. If such a
// server is running and the service is not, the plan stops the server, transfers ownership of its data to the
// service, and starts the service. Otherwise Takeover has no effect.
type Takeover struct {
	// Main is the server's main class.
	Main string
	// Starts is an extended regular expression that matches the ExecStart of a unit that
	// starts such a server.
	Starts string
	// Keys are the properties that can specify the data directory. The first one that is set is used.
	Keys []string
	// Data is the data directory of both the server and the service. MoreData lists additional ones, typically
	// on other disks. A server is adopted only if it uses exactly these directories.
	Data     string
	MoreData []string
	// Timeout is how long the server may take to shut down, in whole seconds. The server is never killed.
	Timeout time.Duration
}

// matches reports whether j has the expected main class and uses the service's data directories.
func (t Takeover) matches(j process.Java) bool {
	return j.Main == t.Main && slices.Equal(dataDirs(j, t.Keys), slices.Sorted(slices.Values(t.dirs())))
}

// dirs returns Data followed by MoreData.
func (t Takeover) dirs() []string { return append([]string{t.Data}, t.MoreData...) }

// dataDirs returns a server's sorted data directories, read from its properties file. It returns nil if the
// file cannot be parsed.
func dataDirs(j process.Java, keys []string) (dirs []string) {
	settings, err := j.Settings()
	if err != nil {
		return nil
	}
	for _, key := range keys {
		for dir := range strings.SplitSeq(settings[key], ",") {
			if dir = strings.TrimSpace(dir); dir != "" {
				dirs = append(dirs, j.Absolute(dir))
			}
		}
		if len(dirs) > 0 {
			break
		}
	}
	slices.Sort(dirs)
	return dirs
}

// mainClasses returns the main classes of the servers that the services can adopt.
func (s State) mainClasses() []string {
	var mains []string
	for _, v := range s.Services {
		if v.Takeover != nil {
			mains = append(mains, v.Takeover.Main)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(mains)))
}

// observeServers searches for servers to adopt. Like the check for listeners, it runs only if a unit is down.
func observeServers(b *strings.Builder, s State) {
	mains := s.mainClasses()
	if len(mains) == 0 {
		return
	}
	b.WriteString("echo @servers\nif [ -n \"$down\" ]; then\n" + process.Script(mains...) + "echo @starters\n" + startersFunction)
	seen := map[string]bool{} // a broker and a controller have the same main class
	for _, v := range s.Services {
		if v.Takeover != nil && !seen[v.Takeover.Main] {
			b.WriteString("starters " + remote.QuoteAll(v.Takeover.Main, v.Takeover.Starts) + "\n")
			seen[v.Takeover.Main] = true
		}
	}
	b.WriteString("echo @homes\n" + process.Homes + "\nfi\n")
}

// startersFunction lists the units that would start a server at boot or restart it, each with its working
// directory and properties file. Searching for processes is not enough, because a server has no process between
// crashes or after it has failed to start on boot.
const startersFunction = `starters() { # CLASS PATTERN
  grep -lsE "^[[:blank:]]*ExecStart=.*($2)" /etc/systemd/system/*.service /usr/local/lib/systemd/system/*.service /usr/lib/systemd/system/*.service | head -n 16 |
  while IFS= read -r f; do
    u=${f##*/} start= dir= state= enabled= config=
    case $u in weir-*) continue ;; esac
    while IFS='=' read -r k v; do
      case $k in ExecStart) start=$v ;; WorkingDirectory) dir=$v ;; ActiveState) state=$v ;; UnitFileState) enabled=$v ;; esac
    done <<END
$(systemctl show --property=ExecStart,WorkingDirectory,ActiveState,UnitFileState -- "$u" 2>/dev/null)
END
    case $enabled,$state in enabled*|linked*|*,active|*,activating) ;; *) continue ;; esac
    set -f
    for word in ${start#*argv\[\]=}; do
      case $word in ';') break ;; *.properties|*.cfg) config=$word; break ;; esac
    done
    path=$config
    case $config in /*|'') ;; *) path=$dir/$config ;; esac
    if [ -f "$path" ]; then row "$u" "$1" "$dir" "$config" "$(head -c 65536 <"$path" | base64 -w0)"; fi
  done
}
`

// readStarters represents each unit as a server that is not running and therefore has no PID.
func readStarters(a scriptOutput, o *Observed) error {
	for _, line := range a["starters"] {
		f := strings.Split(line, "\t")
		if len(f) != 5 || checkUnit(f[0]) != nil {
			return fmt.Errorf("malformed line in the list of server units: %.80q", line)
		}
		text, err := base64.StdEncoding.DecodeString(f[4])
		if err != nil {
			return fmt.Errorf("decode properties file of %.80q: %w", f[0], err)
		}
		o.Starters = append(o.Starters, process.Java{Unit: f[0], Main: f[1], Dir: f[2], Args: []string{f[3]}, Config: string(text)})
	}
	return nil
}

func readServers(s State, a scriptOutput, o *Observed) (err error) {
	if o.Servers, err = process.Parse(a["servers"], s.mainClasses()...); err != nil {
		return err
	}
	if err := readStarters(a, o); err != nil {
		return err
	}
	for _, v := range s.Services {
		if v.Takeover == nil {
			continue
		}
		for _, dir := range v.Takeover.dirs() {
			if slices.Contains(a["homes"], dir) {
				o.Homes = append(o.Homes, dir)
			}
		}
	}
	return nil
}

// Displaced returns the running servers that the service will replace: those that use its data directories and
// do not belong to its own unit.
func (o Observed) Displaced(v Service) []process.Java {
	if v.Takeover == nil || v.Stopped || o.Services[v.Unit].Running() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Servers), func(j process.Java) bool {
		return !v.Takeover.matches(j) || j.Unit == v.Unit
	})
}

// HasOriginalServer reports whether a server that the service will replace is running, or has a unit that would start it.
func (o Observed) HasOriginalServer(v Service) bool {
	return len(o.Displaced(v))+len(o.starters(v)) > 0
}

// starters returns the units that would restart a server that the service replaces, but that currently have no
// running server.
func (o Observed) starters(v Service) []process.Java {
	if v.Takeover == nil || v.Stopped || o.Services[v.Unit].Running() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Starters), func(j process.Java) bool {
		runs := slices.ContainsFunc(o.Servers, func(s process.Java) bool { return s.Unit == j.Unit })
		return !v.Takeover.matches(j) || runs
	})
}

// displace stops the servers that are being adopted and transfers ownership of their data. It must precede
// writing the services' files, because some of them are in the data directory.
func (d *differ) displace() {
	for _, v := range d.want.Services {
		for _, j := range d.is.Displaced(v) {
			d.add(Step{Phase: Switch, Action: Stop, Kind: "process", Target: fmt.Sprint(j.PID), Detail: describe(j), service: &v, process: &j})
		}
		for _, j := range d.is.starters(v) { // these units have no running server, so nothing is interrupted
			d.add(Step{Phase: Switch, Action: Change, Kind: "service", Target: j.Unit, Detail: describeStarter(j) + "; will be stopped and disabled", service: &v, process: &j})
		}
	}
	for _, dir := range d.want.Directories {
		if e, ok := d.is.Directories[dir.Path]; ok && d.handsOver(dir, e) {
			d.add(Step{Phase: Switch, Action: Change, Kind: "data", Target: dir.Path, dir: &dir,
				Detail: ownership(e.Owner, e.Group, e.Mode) + " -> " + ownership(dir.Owner, dir.Group, dir.Mode) + ", recursively"})
		}
	}
}

func describeStarter(j process.Java) string {
	return "would restart " + j.Main + " " + j.ConfigFile()
}

func describe(j process.Java) string {
	text := j.Main + " " + j.ConfigFile() + ", running as " + j.User
	if j.Unit != "" {
		text += "; its unit " + j.Unit + " will be disabled"
		if len(j.RelatedProcesses) > 0 {
			text += ", which also stops " + strings.Join(j.RelatedProcesses, ", ")
		}
	}
	if j.Supervisor.Program != "" {
		text += "; " + j.Supervisor.Program + " will no longer start it (" + j.Supervisor.File + ")"
	}
	if len(j.Dependents) > 0 {
		text += "; dependent units keep running: " + strings.Join(j.Dependents, ", ")
	}
	return text
}

// handsOver reports whether dir is a data directory that a service is about to adopt. The directory's own owner
// is changed last, so it shows whether the transfer has completed. The transfer also counts as incomplete while
// the old server is still running.
func (d *differ) handsOver(dir Directory, is Entry) bool {
	return dir.Data && is.Kind == "directory" && slices.ContainsFunc(d.want.Services, func(v Service) bool {
		if v.Takeover == nil || !slices.Contains(v.Takeover.dirs(), dir.Path) || v.Stopped || d.is.Services[v.Unit].Running() {
			return false
		}
		return len(d.is.Displaced(v)) > 0 || ownerDiff(is, dir.Owner, dir.Group, dir.Mode) != ""
	})
}

// refuseTakeover calls reject for each obstacle to the adoption. It returns a function that reports whether the
// adoption will free a given port.
func (o Observed) refuseTakeover(v Service, reject func(check, expected, next, found string, args ...any)) (frees func(port int) bool) {
	displaced := o.Displaced(v)
	for _, home := range o.Homes {
		if v.Takeover != nil && slices.Contains(v.Takeover.dirs(), home) {
			reject(CheckServers, "a dedicated data directory", "move the data to a dedicated directory", "%s is a user's home directory, and adoption would change the owner of everything in it", home)
		}
	}
	for _, j := range displaced {
		found, next := j.StopBlocker()
		switch {
		case j.InContainer:
			reject(CheckServers, "a server that runs directly on the machine", "stop the container, move its data to "+strings.Join(v.Takeover.dirs(), ", ")+", then retry", "%s is running in a separate container", j)
		case j.UsersUnit:
			reject(CheckServers, "a server that weir can keep from restarting", "run systemctl --user disable --now "+j.Unit+" as that user, then retry",
				"%s is managed by the systemd user instance of %s", j, j.User)
		case found != "":
			reject(CheckServers, "a server that can be stopped independently", next+", then retry", "%s", found)
		case len(j.Bound) > 0:
			reject(CheckServers, "no units bound to the server", j.UnbindHint()+", then retry",
				"stopping %[2]s would also stop %[1]s because of BindsTo=", strings.Join(j.Bound, ", "), j.Unit)
		}
	}
	return func(port int) bool {
		return slices.ContainsFunc(displaced, func(j process.Java) bool { return j.Listens(port) })
	}
}

// holderOf returns a more detailed description of a port's holder if it is a server of the same kind as the
// service but with different data directories.
func (o Observed) holderOf(v Service, port int, holder string) string {
	if v.Takeover == nil {
		return holder
	}
	for _, j := range o.Servers {
		if dirs := dataDirs(j, v.Takeover.Keys); len(dirs) > 0 && j.Main == v.Takeover.Main && j.Listens(port) {
			return fmt.Sprintf("%s, which stores its data in %s instead of %s", j, strings.Join(dirs, ", "), strings.Join(v.Takeover.dirs(), ", "))
		}
	}
	return holder
}

// takesOver reports whether the step needs takeoverFunctions.
func (s Step) takesOver() bool {
	return s.process != nil || s.Action == Change && (s.Kind == "data" || s.ownsAll())
}

// ownsAll reports whether the step also changes the owner of the directory's contents. Data that was returned
// to a previous owner or restored from a backup is owned by a different user.
func (s Step) ownsAll() bool {
	return s.Kind == "directory" && s.Action == Change && s.dir.Data
}

func (s Step) finishCommand() string {
	seconds := int(s.service.Takeover.Timeout / time.Second)
	j := s.process
	return "finish " + remote.QuoteAll(fmt.Sprint(j.PID), fmt.Sprint(j.Started), fmt.Sprint(seconds), j.Unit, j.Supervisor.Program, j.Supervisor.Name, j.Supervisor.File, s.service.Unit)
}

// takeoverFunctions are the shell functions for the adoption steps. They identify a process by its PID and
// start time, because the PID may have been reused.
//
//go:embed takeover.sh
var takeoverFunctions string
