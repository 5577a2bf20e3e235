// Package storage inspects and formats the data directories of brokers and controllers.
//
// Damaged segments are found through the node's open files, whose positions show how long each must be. Sizes from an admin
// request would race with retention, and omit the metadata log.
//
// This package is not part of weir's public API.
package storage

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// Disk describes the log directories that a broker will use at its next start.
type Disk struct {
	Machine remote.Runner
	// Dir is the first directory of the desired log.dirs. Config is the path of the server.properties on the
	// machine, which shows where the data is now.
	Dir, Config string
	// Unit is the systemd unit that uses the directories. The default is [kafka.Unit].
	Unit string
	// Home, if set, is the link to the release that the unit runs.
	Home string
	// Version is the Kafka version that an update installs before the next start. The default is the installed one.
	Version string
	// ExtraDirs lists the remaining directories of log.dirs, as with JBOD.
	ExtraDirs []string
	// PreviousDirs is the previous log.dirs, for use in messages. It is empty if unknown.
	PreviousDirs []string
	// RemovedDirs lists the previous directories that are being removed. A scan ignores their files.
	RemovedDirs []string
}

// BrokerDisk returns the Disk of a broker with the given server.properties and at least one log directory.
func BrokerDisk(m remote.Runner, config string, dirs []string) Disk {
	return Disk{Machine: m, Dir: dirs[0], ExtraDirs: dirs[1:], Config: config}
}

// Dirs returns all of the desired log directories.
func (d Disk) Dirs() []string { return append([]string{d.Dir}, d.ExtraDirs...) }

// Used is the Unix time in seconds at which a broker last used a directory, or 0 if none ever has.
type Used int64

// dirsInUse is a shell snippet that reads log.dirs from a server.properties into $now. Like Kafka, it ignores
// the spaces that a handwritten file may have between entries.
const dirsInUse = `now=$(sed -n 's/[[:space:]]*,[[:space:]]*/,/g; s/[[:space:]]*$//; s/^log\.dirs=[[:space:]]*//p' %s 2>/dev/null | head -n 1)`

// lastUsedScript prints three lines: the last-used time of the desired directories, the last-used time of the
// directories they replace, and 1 if some data may be missing. Data may be missing if one of several configured
// directories was never used, or if a directory in use is being removed, since any copy of it may be
// incomplete. A newly added directory cannot be missing data.
//
// The time is the mtime of the high watermark checkpoint, which a broker creates at startup and rewrites every
// 5 s (replica.high.watermark.checkpoint.interval.ms). A directory that was only formatted has none.
const lastUsedScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
kept() {
  f=$1/replication-offset-checkpoint
  if [ -f "$f" ]; then stat -c %%Y -- "$f"; else echo 0; fi
}
set -f -- %s
will=0 is=0 stays= partly=0
` + dirsInUse + `
for d in "$@"; do
  t=$(kept "$d")
  if [ "$t" -gt "$will" ]; then will=$t; fi
  if [ "$t" = 0 ] && [ $# -gt 1 ]; then
    case ",${now:-$d}," in *",$d,"*) partly=1 ;; esac
  fi
done
IFS=,
for d in $now; do
  for w in "$@"; do if [ "$w" = "$d" ]; then stays=1; continue 2; fi; done
  t=$(kept "$d")
  if [ "$t" -gt "$is" ]; then is=$t; fi
done
if [ "$is" != 0 ]; then partly=1; fi
if [ -n "$stays" ]; then is=0; fi
echo "$will"
echo "$is"
echo "$partly"
`

// LastUsed returns the last-used times of the broker's desired directories and of the directories they replace,
// and whether some data may be missing.
func (d Disk) LastUsed(ctx context.Context) (desired, current Used, partly bool, err error) {
	text := fmt.Sprintf(lastUsedScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "inspect the broker's data directories", Text: text, Root: true, Limit: 256})
	if err != nil {
		return 0, 0, false, err
	}
	fields := strings.Fields(string(res.Stdout))
	if len(fields) != 3 {
		return 0, 0, false, fmt.Errorf("machine %s: inspect the broker's data directories: expected two timestamps and 0 or 1, got %.80q", d.Machine.Machine(), res.Stdout)
	}
	a, err := strconv.ParseInt(fields[0], 10, 64)
	b, parseErr := strconv.ParseInt(fields[1], 10, 64)
	return Used(a), Used(b), fields[2] != "0", errors.Join(err, parseErr)
}

// emptyScript prints the desired directories that are already configured but hold no data.
const emptyScript = `set -f -- %s
` + dirsInUse + `
for d in "$@"; do
  case ",$now," in *",$d,"*) [ -f "$d/replication-offset-checkpoint" ] || printf '%%s\n' "$d" ;; esac
done
`

// Empty returns the directories that the broker already uses but that hold no data, because a disk was replaced
// or is not mounted.
func (d Disk) Empty(ctx context.Context) ([]string, error) {
	text := fmt.Sprintf(emptyScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "check for empty data directories", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	return strings.FieldsFunc(string(res.Stdout), func(r rune) bool { return r == '\n' }), nil
}

// watermarkScript prints the high watermark checkpoint of each directory.
const watermarkScript = `for d in %s; do
  f=$d/replication-offset-checkpoint
  if [ -f "$f" ]; then cat -- "$f"; fi
done
`

// HighWatermarks returns the broker's last checkpointed high watermarks by partition, or an empty map if its
// data is gone. The broker checkpoints them every 5 s and on a clean shutdown.
func (d Disk) HighWatermarks(ctx context.Context) (map[string]int64, error) {
	res, err := d.Machine.Run(ctx, remote.Script{Step: "read the high watermarks", Text: fmt.Sprintf(watermarkScript, remote.QuoteAll(d.Dirs()...)), Root: true})
	if err != nil {
		return nil, err
	}
	marks := map[string]int64{}
	for line := range strings.Lines(string(res.Stdout)) { // the version and entry count are followed by "TOPIC PARTITION OFFSET" lines
		f := strings.Fields(line)
		if len(f) != 3 {
			continue
		}
		if n, err := strconv.ParseInt(f[2], 10, 64); err == nil {
			marks[f[0]+"-"+f[1]] = n
		}
	}
	return marks, nil
}

// ControllerDisk returns the Disk of a machine's dedicated controller.
func ControllerDisk(s kafka.Spec, m remote.Runner) Disk {
	return Disk{
		Machine: m, Dir: s.ControllerLayout().DataDir, Config: s.ControllerFile(), Unit: kafka.ControllerUnit,
		Version: s.Version,
	}
}

// replaceLineScript applies a sed command to a properties file.
const replaceLineScript = `set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
sed -i %[1]s -- %[2]s
sync -- %[2]s
`

// SetBootstrapControllers rewrites the list of host:port addresses at which the node looks for the quorum after its next start.
func (d Disk) SetBootstrapControllers(ctx context.Context, addresses []string) error {
	const key = kafka.BootstrapControllersKey
	edit := fmt.Sprintf("s|^%s=.*|%s=%s|", strings.ReplaceAll(key, ".", `\.`), key, strings.Join(addresses, ","))
	_, err := d.Machine.Run(ctx, remote.Script{Step: "set the bootstrap controllers", Text: fmt.Sprintf(replaceLineScript, remote.Quote(edit), remote.Quote(d.Config)), Root: true})
	return err
}
