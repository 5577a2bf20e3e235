package observe

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// Probe describes what to collect from one machine with a single read-only script.
type Probe struct {
	machine string
	units   []Service
	// Disks lists the data directories, each with the index of the unit that owns it.
	Disks []dataDir
	// myid and meta are the paths of ZooKeeper's myid file and Kafka's meta.properties.
	myid, meta string
}

// Service pairs an inventory component with its systemd unit.
type Service struct{ Component, Unit string }

type dataDir struct {
	Path string
	unit int
}

// NewProbe returns the probe for one machine of a cluster.
func NewProbe(c inventory.Cluster, machine string) Probe {
	q := Probe{machine: machine}
	for _, service := range catalog.Services(c, machine) {
		q.units = append(q.units, Service{service.Name, service.Unit})
		for i, dir := range service.DataDirs {
			dir = strings.TrimRight(dir, "/")
			if dir != "" {
				q.Disks = append(q.Disks, dataDir{dir, len(q.units) - 1})
			}
			switch {
			case i > 0:
			case service.Name == inventory.ZooKeeperService:
				q.myid = dir + "/myid"
			case service.Name == inventory.KafkaService:
				q.meta = dir + "/meta.properties"
			}
		}
	}
	q.units = slices.DeleteFunc(q.units, func(u Service) bool { return u.Unit == "" })
	return q
}

// prelude is the part of the script that does not depend on the machine's components. It prints the clock
// first, because the arrival time of that line is used to measure skew. A unit's files are inspected in the
// unit's own mount namespace.
const prelude = `export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
row() { printf '%s' "$1"; shift; if [ $# -gt 0 ]; then printf '\t%s' "$@"; fi; printf '\n'; }
row clock "$(date +%s.%N)"
read -r up _ </proc/uptime && row uptime "$up"
nofile() { sed -n 's/^Max open files  *\([0-9a-z]*\)  *\([0-9a-z]*\).*/\'"$2"'/p' "/proc/$1/limits"; }
row most "$(cat /proc/sys/fs/nr_open)" "$(nofile 1 2)" "$(cat /proc/sys/vm/max_map_count)"
awk 'FNR > 1 && $4 == "0A" { n = split($2, a, ":"); print "listens\t" a[n] }' /proc/net/tcp /proc/net/tcp6 2>/dev/null | sort -u
for f in /etc/systemd/system/weir-job-*.service; do if [ -e "$f" ]; then row job "${f##*/}"; fi; done
process() {
  [ -d "/proc/$1" ] || return
  row process "$1" "$(sed 's/.*) //; s/ .*//' "/proc/$1/stat")" "$(stat -c %u "/proc/$1")" "$(nofile "$1" 1)" \
    "$(ls "/proc/$1/fd" | wc -l)" "$(wc -l <"/proc/$1/maps")" \
    "$(running_version "$1")"
}
` + kafka.VersionFunctions + `disk() {
  at=$3
  if [ "$2" -gt 0 ] && [ -d "/proc/$2/root$3" ]; then at=/proc/$2/root$3; fi
  w=ro
  if [ -w "$at" ]; then w=rw; fi
  row disk "$1" $(stat -f -c '%S %b %a %c %d' "$at") $(stat -c '%u %a' "$at") "$w"
}
`

// Script returns a read-only script that collects everything in one round trip. Each output line consists of a
// kind followed by tab-separated fields.
func (q Probe) Script() string {
	var b strings.Builder
	b.WriteString(prelude)
	if len(q.units) > 0 {
		b.WriteString("units=$(systemctl show --no-pager -p Id,LoadState,ActiveState,SubState,Result,FreezerState,UnitFileState,MainPID,NRestarts,ActiveEnterTimestampMonotonic --")
		for _, u := range q.units {
			b.WriteString(" " + remote.Quote(u.Unit))
		}
		b.WriteString(`)
printf '%s\n\n' "$units" | sed 's/^/unit\t/'
set -- $(printf '%s\n' "$units" | sed -n 's/^MainPID=//p')
for pid; do if [ "$pid" -gt 0 ]; then process "$pid"; fi; done 2>/dev/null
`)
	}
	for i, d := range q.Disks {
		fmt.Fprintf(&b, "disk %d \"${%d:-0}\" %s 2>/dev/null\n", i, d.unit+1, remote.Quote(d.Path))
	}
	if q.myid != "" {
		fmt.Fprintf(&b, "row myid \"$(head -c 16 %s 2>/dev/null | tr -cd '0-9A-Za-z')\"\n", remote.Quote(q.myid))
	}
	if q.meta != "" {
		fmt.Fprintf(&b, "head -c 4096 %s 2>/dev/null | sed -n 's/^\\(cluster\\.id\\|broker\\.id\\|node\\.id\\)=/meta\\t\\1\\t/p'\n", remote.Quote(q.meta))
	}
	b.WriteString("echo end\n")
	return b.String()
}
