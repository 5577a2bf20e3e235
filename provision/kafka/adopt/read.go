package adopt

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/process"
	"weir/provision/remote"
	"weir/provision/remote/reply"
	"weir/provision/zookeeper"
)

// Machine holds the result of inspecting one machine.
type Machine struct {
	// Name identifies the machine in messages. Address is the address that was used to connect to it.
	Name, Address string
	// Hostname is the machine's fully qualified hostname.
	Hostname string
	// Uptime is the time since the machine booted.
	Uptime time.Duration
	// Java is the resolved path of java on systemd's default PATH, or "" if it is not installed.
	Java string
	// Servers lists the running ZooKeeper and Kafka processes.
	Servers []process.Java
	// Starters lists the boot scripts and cron jobs that would restart a server.
	Starters []Starter
	// Owner is the cluster named in weir's manifests, or "" if the machine has no manifest.
	Owner string
	// Data describes the servers' data directories, by path.
	Data map[string]Data
	// Names maps hostnames to the space-separated addresses that they resolve to on the machine.
	Names map[string]string
	// LocalAddresses lists the machine's non-loopback addresses.
	LocalAddresses []string
}

// Starter is a line in a file that starts a server.
type Starter struct{ File, Line string }

// Data describes a server's data directory, or a file that it needs for authentication.
type Data struct {
	// Kind is the file type reported by stat, such as "directory", or "" if the path does not exist.
	Kind string
	// Home is true if the path is a user's home directory.
	Home bool
	// InaccessibleAncestor is the topmost ancestor directory that other users cannot enter, or "" if all are accessible. Home
	// directories are not checked.
	InaccessibleAncestor string
	// Private reports that other users may not read it.
	Private bool
	// MyID and Meta are the contents of the directory's myid and meta.properties files.
	MyID, Meta string
}

// maxOutputBytes limits a script's output. A few processes and their files take about 100 KiB.
const maxOutputBytes = 8 << 20

// Read inspects a machine's servers, their configuration files and their data. address is the address that was
// used to connect. Read changes nothing, but needs root to see other users' processes.
func Read(ctx context.Context, r remote.Runner, address string) (Machine, error) {
	m := Machine{Name: r.Machine(), Address: address, Data: map[string]Data{}, Names: map[string]string{}}
	if err := runScript(ctx, r, "discover running servers", serversScript(), m.readServers); err != nil {
		return m, err
	}
	dirs, names := m.referenced()
	return m, runScript(ctx, r, "inspect data directories", dataScript(dirs, names), m.readData)
}

func runScript(ctx context.Context, r remote.Runner, step, script string, read func(rows) error) error {
	res, err := r.Run(ctx, remote.Script{Step: step, Text: script, Root: true, Limit: maxOutputBytes})
	if err != nil {
		return err
	}
	parsed, err := parseRows(res.Stdout)
	if err == nil {
		err = read(parsed)
	}
	if err != nil {
		return fmt.Errorf("machine %s: %s: %w", r.Machine(), step, err)
	}
	return nil
}

const prelude = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
row() { printf '%s\t%s\t' "$1" "$2"; head -c "${3:-4096}" | base64 -w0; echo; }
`

// starts matches a line that starts a server, through the stock Kafka or ZooKeeper scripts or by its main
// class.
const starts = `^[^#]*(kafka-server-start|zookeeper-server-start|zkServer\.sh|kafka\.Kafka|QuorumPeerMain)`

// serversScript returns a script that discovers the running servers. It considers only units and init scripts
// that are enabled at boot.
func serversScript() string {
	return prelude + process.Script(zookeeper.Main, kafka.Main) + `hostname -f 2>/dev/null | row hostname name
cut -d. -f1 /proc/uptime | row uptime seconds
(PATH=/usr/local/sbin:/usr/local/bin:$PATH; java=$(command -v java) && readlink -f "$java") 2>/dev/null | row java program
for f in ` + machine.ManifestDir + `/*.json; do
  if [ -f "$f" ]; then row manifest "${f##*/}" 262144 <"$f"; fi
done
ip -o address show scope global 2>/dev/null | awk '{ sub("/.*", "", $4); print $4 }' | head -n 1000 | row own addresses 65536
grep -lsE '` + starts + `' /etc/rc.local /etc/rc.d/rc.local /etc/crontab /etc/cron.*/* /var/spool/cron/* /var/spool/cron/*/* \
  /var/lib/cloud/scripts/per-boot/* /etc/monit/monitrc /etc/monitrc /etc/monit/conf*/* /etc/monit.d/* /etc/init.d/* /etc/systemd/system/*.service /usr/local/lib/systemd/system/*.service /usr/lib/systemd/system/*.service | head -n 50 |
while IFS= read -r f; do
  name=${f##*/}
  case $f in
  */weir-*.service) continue ;;
  *.service) case $(systemctl is-enabled "$name" 2>/dev/null) in enabled*|linked*) ;; *) continue ;; esac ;;
  /etc/init.d/*) ls /etc/rc[0-9].d/S??"$name" >/dev/null 2>&1 || continue ;;
  esac
  grep -m20 -E '` + starts + `' "$f" | row starter "$f"
done
echo end
`
}

// dataScript returns a script that inspects data directories and resolves hostnames.
func dataScript(dirs, names []string) string {
	return prelude + "homes=$(" + process.Homes + ")\n" + `data() {
  stat -c %F -- "$1" 2>/dev/null | row kind "$1"
  case $(stat -L -c %a -- "$1" 2>/dev/null) in *[0-3]) echo yes | row private "$1" ;; esac
  case "
$homes
" in *"
$1
"*) echo yes | row home "$1" ;; esac
  case $1 in /home/*|/root/*|/run/user/*) ;; *)
    above=${1%/*}
    while [ -n "$above" ]; do
      case $(stat -L -c %a -- "$above" 2>/dev/null) in *[02468]) printf '%s\n' "$above" | row closed "$1" ;; esac
      above=${above%/*}
    done ;;
  esac
  for f in myid meta.properties; do
    if [ -f "$1/$f" ]; then row "$f" "$1" <"$1/$f"; fi
  done
}
name() { getent ahosts "$1" | awk '!seen[$1]++ { print $1 }' | head -n 20 | row name "$1"; }
` + calls("data", dirs) + calls("name", names) + "echo end\n"
}

func calls(function string, arguments []string) string {
	var b strings.Builder
	for _, a := range arguments {
		b.WriteString(function + " " + remote.Quote(a) + "\n")
	}
	return b.String()
}

// rows holds a script's output lines as name and text pairs, grouped by their first field. Lines about
// processes start with a number and are kept verbatim.
type rows struct {
	named     map[string][][2]string
	processes []string
}

func parseRows(out []byte) (rows, error) {
	r := rows{named: map[string][][2]string{}}
	lines, err := reply.Lines(out, "end")
	if err != nil {
		return r, err
	}
	for _, line := range lines {
		f := reply.Fields(line)
		if _, err := strconv.Atoi(f[0]); err == nil {
			r.processes = append(r.processes, line)
			continue
		}
		if len(f) != 3 {
			return r, fmt.Errorf("expected 3 fields, got %d: %.80q", len(f), line)
		}
		value, err := base64.StdEncoding.DecodeString(f[2])
		if err != nil {
			return r, fmt.Errorf("invalid base64 in field %.40q: %w", f[0], err)
		}
		r.named[f[0]] = append(r.named[f[0]], [2]string{f[1], string(value)})
	}
	return r, nil
}

// one returns the text of the only row of the given kind.
func (r rows) one(kind string) string {
	if found := r.named[kind]; len(found) > 0 {
		return strings.TrimSpace(found[0][1])
	}
	return ""
}

func (m *Machine) readServers(r rows) (err error) {
	if m.Servers, err = process.Parse(r.processes, zookeeper.Main, kafka.Main); err != nil {
		return err
	}
	m.Hostname, m.Java, m.LocalAddresses = r.one("hostname"), r.one("java"), addresses(r.one("own"))
	if m.Uptime, err = time.ParseDuration(cmp.Or(r.one("uptime"), "0") + "s"); err != nil {
		return err
	}
	for _, row := range r.named["manifest"] {
		var manifest machine.Manifest
		if err := json.Unmarshal([]byte(row[1]), &manifest); err != nil || manifest.Cluster == "" {
			return fmt.Errorf("cannot parse the manifest %s/%.80s; the machine appears to be managed by weir already", machine.ManifestDir, row[0])
		}
		m.Owner = manifest.Cluster
	}
	for _, row := range r.named["starter"] {
		for line := range strings.Lines(row[1]) {
			m.Starters = append(m.Starters, Starter{File: row[0], Line: strings.TrimSpace(line)})
		}
	}
	return nil
}

func (m *Machine) readData(r rows) error {
	change := func(kind string, set func(d *Data, text string)) {
		for _, row := range r.named[kind] {
			d := m.Data[row[0]]
			set(&d, strings.TrimSuffix(row[1], "\n"))
			m.Data[row[0]] = d
		}
	}
	change("kind", func(d *Data, text string) { d.Kind = text })
	change("home", func(d *Data, text string) { d.Home = text == "yes" })
	change("private", func(d *Data, text string) { d.Private = text == "yes" })
	change("closed", func(d *Data, text string) { d.InaccessibleAncestor = text }) // the last row is the topmost directory
	change("myid", func(d *Data, text string) { d.MyID = strings.TrimSpace(text) })
	change("meta.properties", func(d *Data, text string) { d.Meta = text })
	for _, row := range r.named["name"] {
		if found := addresses(row[1]); len(found) > 0 {
			m.Names[row[0]] = strings.Join(found, " ")
		}
	}
	return nil
}

// addresses returns the IP addresses in text, in canonical form.
func addresses(text string) (all []string) {
	for word := range strings.FieldsSeq(text) {
		if ip, err := netip.ParseAddr(word); err == nil {
			all = append(all, ip.Unmap().WithZone("").String())
		}
	}
	return all
}

// referenced returns the directories and hostnames that appear in the servers' configuration files.
func (m *Machine) referenced() (dirs, names []string) {
	for _, j := range m.Servers {
		settings, err := j.Settings()
		if err != nil {
			continue // Evaluate reports the error
		}
		for _, key := range []string{"dataDir", "log.dirs", "log.dir", metadataKey} {
			for dir := range strings.SplitSeq(settings[key], ",") {
				if dir = strings.TrimSpace(dir); dir != "" {
					dirs = append(dirs, j.Absolute(dir))
				}
			}
		}
		if all, err := listener.WithJAAS(settings, j.JAAS, j.Properties()); err == nil {
			dirs = append(dirs, listener.OAuthFiles(all)...)
		}
		names = append(names, hostsIn(settings)...)
	}
	slices.Sort(dirs)
	slices.Sort(names)
	return slices.Compact(dirs), slices.Compact(slices.DeleteFunc(names, func(n string) bool { return !hostName.MatchString(n) }))
}
