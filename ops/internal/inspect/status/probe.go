package status

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/machine/mount"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/reply"
	"weir/provision/remote/timeout"
)

const (
	// MachineTimeout bounds connecting to and probing one machine. It is longer than SSH's own connect timeout of 3 s.
	MachineTimeout = 7 * time.Second
	// MaxOutputBytes limits the output of the probe script, which prints about 300 bytes per unit, and the mounts.
	MaxOutputBytes = 256<<10 + mount.MaxOutputBytes
)

// Probe observes a machine with one read-only script. responded, if set, is called for each line of output, so also for a
// machine that is too slow to finish.
func Probe(ctx context.Context, s *opsconn.Session, m inventory.Machine, responded func()) Machine {
	ctx, cancel := timeout.Limit(ctx, MachineTimeout)
	defer cancel()
	q := probeFor(s.Cluster, m.Name)
	found := Machine{Name: m.Name, Address: m.Address, Services: q.services, DataDirs: q.dataDirs()}
	output, err := q.run(ctx, s, m.Name, responded)
	if err == nil {
		err = q.parse(output, &found)
	}
	if found.Reachable = err == nil; err != nil {
		found.Err, found.Error = err, err.Error()
	}
	return found
}

func (q probe) run(ctx context.Context, s *opsconn.Session, machine string, responded func()) (*reply.Recorder, error) {
	conn, err := s.Machine(ctx, machine) // connect first, so that the handshake does not distort the clock measurement
	if err != nil {
		return nil, err
	}
	output := &reply.Recorder{Sent: time.Now()}
	_, err = conn.Run(ctx, remote.Script{Step: "inspect services", Text: q.script(), Root: true, Limit: MaxOutputBytes, Line: func(line string) {
		if output.Line(line); responded != nil {
			responded()
		}
	}})
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return output, err
}

// probe lists the facts to collect from one machine.
type probe struct {
	services []Service
	disks    []dataDir
	// myid and meta are the paths of ZooKeeper's myid file and Kafka's meta.properties, and home is Kafka's installation
	// directory. Each is empty if the machine has no such server.
	myid, meta, home string
	reserve          mount.Reserve
	// hosts are the advertised hosts of the machine's Kafka nodes.
	hosts []string
}

// dataDir is a data directory, with the component that owns it and the index of its service, or -1.
type dataDir struct {
	Path, component string
	service         int
}

func probeFor(c inventory.Cluster, machine string) (q probe) {
	for _, service := range catalog.Services(c, machine) {
		i := -1
		if service.Unit != "" {
			i, q.services = len(q.services), append(q.services, Service{Component: service.Name, Unit: service.Unit, Optional: service.Optional})
		}
		for _, dir := range service.DataDirs {
			if dir != "" {
				q.disks = append(q.disks, dataDir{dir, service.Name, i})
			}
		}
		switch service.Name {
		case inventory.ZooKeeperService:
			q.myid = path.Join(c.ZooKeeper.DataDir, "myid")
		case inventory.KafkaService:
			q.meta, q.home = path.Join(c.Kafka.LogDirs(machine)[0], "meta.properties"), c.Kafka.Home
		case inventory.ControllerService:
			q.home = c.Kafka.Home
		}
	}
	q.reserve = ReserveOf(c, machine)
	q.hosts = nodeHosts(c, machine)
	return q
}

func (q probe) dataDirs() (all []string) {
	for _, d := range q.disks {
		all = append(all, d.Path)
	}
	return all
}

// prelude is the part of the script that does not depend on the machine's components. It prints the clock
// first, because the arrival time of that line is used to measure skew. A unit's files are inspected in the
// unit's own mount namespace.
const prelude = `export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
row() { printf '%s' "$1"; shift; if [ $# -gt 0 ]; then printf '\t%s' "$@"; fi; printf '\n'; }
row clock "$(date +%s.%N)"
read -r up _ </proc/uptime && row uptime "$up"
read -r load _ </proc/loadavg && row load "$load"
row booted "$(systemctl show --value -p UserspaceTimestampMonotonic 2>/dev/null)" # a container reports its host's uptime
nofile() { soft= hard=; while read -r _ name _ soft hard _ && [ "$name" != open ]; do :; done <"/proc/$1/limits"; }
nofile 1
row most "$(cat /proc/sys/fs/nr_open)" "$hard" "$(cat /proc/sys/vm/max_map_count)"
awk 'FNR > 1 && $4 == "0A" { split($2, a, ":"); print "listens\t" a[2] "\t" a[1] }' \
  /proc/net/tcp /proc/net/tcp6 2>/dev/null | sort -u
for f in /etc/systemd/system/weir-job-*.service; do
	[ -e "$f" ] || continue
	f=${f##*/}
	if [ ! -e "/etc/systemd/system/multi-user.target.wants/$f" ]; then
		case $(systemctl is-active "$f") in inactive | failed) continue ;; esac # a crash loop is "activating"
	fi
	row job "$f"
done
maps() { # in a container, only the process's own user can read them
  cat "/proc/$1/maps" || setpriv --reuid="${2%:*}" --regid="${2#*:}" --clear-groups -- cat "/proc/$1/maps"
}
count() { files=$#; [ -L "$1" ] || [ $# -gt 1 ] || files=0; }
superseded() { # PID MAPPED: the java command that started the process now leads to another file
  [ -f "$2" ] && command=$(tr '\0' '\n' <"/proc/$1/cmdline" | head -n 1) || return
  case $command in /*/java) [ "$(readlink -f -- "$command")" != "$2" ] ;; *) false ;; esac
}
process() { # PID COMMAND, where the command prints its Kafka version
  [ "$1" -gt 0 ] && read -r state <"/proc/$1/stat" || return
  state=${state##*) } owner=$(stat -c %u:%g "/proc/$1")
  count "/proc/$1/fd"/*
  set -- "$1" "$("$2" "$1")" $(maps "$1" "$owner" | awk '
    / \(deleted\)$/ && /\/(bin\/java|libjvm\.so|lib\/modules)[^\/]*$/ { n++ }
    NF == 6 && /\/bin\/java$/ { java = $6 }
    END { print NR, n + 0, java }')
  nofile "$1"
  row process "$1" "${state%% *}" "${owner%:*}" "$soft" "$files" "$3" "$2"
  if [ "$4" -gt 0 ] || superseded "$1" "${5-}"; then row replaced "$1"; fi
}
` + kafka.VersionFunctions + `disk() {
  at=$3
  if [ "$2" -gt 0 ] && [ -d "/proc/$2/root$3" ]; then at=/proc/$2/root$3; fi
  w=ro
  if [ -w "$at" ]; then w=rw; fi
  row disk "$1" $(stat -f -c '%S %b %a %c %d' "$at") $(stat -c '%u %a' "$at") "$w"
}
`

// script returns a read-only script that collects everything in one round trip. Each output line consists of a
// kind followed by tab-separated fields.
func (q probe) script() string {
	var b strings.Builder
	b.WriteString(prelude)
	if len(q.services) > 0 {
		b.WriteString(unit.RecheckEnabled + "units=$(systemctl show --no-pager -p Id,LoadState,ActiveState,SubState,StatusText,Result,FreezerState,UnitFileState,MainPID,NRestarts,ActiveEnterTimestampMonotonic --")
		for _, u := range q.services {
			b.WriteString(" " + remote.Quote(u.Unit))
		}
		b.WriteString(`)
printf '%s\n\n' "$units" | recheck_enabled | sed 's/^/unit\t/'
set -- $(printf '%s\n' "$units" | sed -n 's/^MainPID=//p')
`)
	}
	for i, u := range q.services {
		version := "true"
		if u.Component == inventory.KafkaService || u.Component == inventory.ControllerService {
			version = "running_version"
		}
		fmt.Fprintf(&b, "process \"${%d:-0}\" %s 2>/dev/null\n", i+1, version)
	}
	for i, d := range q.disks {
		fmt.Fprintf(&b, "disk %d \"${%d:-0}\" %s 2>/dev/null\n", i, d.service+1, remote.Quote(d.Path))
	}
	b.WriteString(mount.Script(q.dataDirs()...) + q.reserve.Script())
	if q.home != "" {
		fmt.Fprintf(&b, "row installed \"$(installed_version %s)\"\n", remote.Quote(q.home+"/libs"))
	}
	if q.myid != "" {
		fmt.Fprintf(&b, "row myid \"$(head -c 16 %s 2>/dev/null | tr -cd '0-9A-Za-z')\"\n", remote.Quote(q.myid))
	}
	if q.meta != "" {
		fmt.Fprintf(&b, "head -c 4096 %s 2>/dev/null | sed -n 's/^\\(cluster\\.id\\|broker\\.id\\|node\\.id\\)=/meta\\t\\1\\t/p'\n", remote.Quote(q.meta))
	}
	b.WriteString(networkScript(q.hosts))
	b.WriteString("echo end\n")
	return b.String()
}
