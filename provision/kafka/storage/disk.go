// Package storage finds and formats the data directories of brokers and controllers.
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

// Disk has the data directories of a broker for its next start.
type Disk struct {
	Machine remote.Runner
	// Dir is log.dirs as it will be. Config is the server.properties that is on the
	// machine: what it names is where the data is now.
	Dir, Config string
	// Unit is the service that uses them; empty is [kafka.Unit].
	Unit string
	// More are further directories of log.dirs, as on other disks.
	More []string
	// Was is log.dirs as it was, for messages; empty where they are not known.
	Was []string
	// Loses says that it had a directory that it will not have.
	Loses bool
}

// Dirs are all of its directories.
func (d Disk) Dirs() []string { return append([]string{d.Dir}, d.More...) }

// Used is the last time that a running broker used a directory, in seconds since 1970; 0
// where none has ever used it.
type Used int64

// dirsInUse reads the directories of a server.properties. Those of a file made by hand may have
// spaces between them, which Kafka leaves out.
const dirsInUse = `now=$(sed -n 's/[[:space:]]*,[[:space:]]*/,/g; s/[[:space:]]*$//; s/^log\.dirs=[[:space:]]*//p' %s 2>/dev/null | head -n 1)`

// lookScript prints that time, of the directories to be and of others in use; and 1 where
// some of the data may be missing: one of several directories was in the file and never used,
// or one in use is to be no more, even if data was copied from there: it may be a part. What is
// new in the file holds nothing that could be missing.
// A broker writes its replicas' high watermarks every 5 s
// (replica.high.watermark.checkpoint.interval.ms), and makes the file when it
// starts. A directory that was only formatted has none.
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

// LastUsed returns when the broker's directories to be, and others in use, were used last,
// and whether some of the data may be missing.
func (d Disk) LastUsed(ctx context.Context) (desired, current Used, partly bool, err error) {
	text := fmt.Sprintf(lastUsedScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "look for the broker's data", Text: text, Root: true, Limit: 256})
	if err != nil {
		return 0, 0, false, err
	}
	fields := strings.Fields(string(res.Stdout))
	if len(fields) != 3 {
		return 0, 0, false, fmt.Errorf("machine %s: look for the broker's data: got %.80q, want two times and 0 or 1", d.Machine.Machine(), res.Stdout)
	}
	a, err := strconv.ParseInt(fields[0], 10, 64)
	b, parseErr := strconv.ParseInt(fields[1], 10, 64)
	return Used(a), Used(b), fields[2] != "0", errors.Join(err, parseErr)
}

// emptyScript prints the directories to be that are in use, and hold nothing.
const emptyScript = `set -f -- %s
` + dirsInUse + `
for d in "$@"; do
  case ",$now," in *",$d,"*) [ -f "$d/replication-offset-checkpoint" ] || printf '%%s\n' "$d" ;; esac
done
`

// Empty returns those of the broker's directories that it has used until now, and in which there is no data: they were
// replaced, or are not mounted.
func (d Disk) Empty(ctx context.Context) ([]string, error) {
	text := fmt.Sprintf(emptyScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "look for empty data directories", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	return strings.FieldsFunc(string(res.Stdout), func(r rune) bool { return r == '\n' }), nil
}

// markScript prints up to where each partition was acknowledged.
const watermarkScript = `for d in %s; do
  f=$d/replication-offset-checkpoint
  if [ -f "$f" ]; then cat -- "$f"; fi
done
`

// Marks returns the high watermarks that the broker saved last, by partition; none where
// its data is gone. It saves them every 5 s, and at a clean shutdown.
func (d Disk) HighWatermarks(ctx context.Context) (map[string]int64, error) {
	res, err := d.Machine.Run(ctx, remote.Script{Step: "read the high watermarks", Text: fmt.Sprintf(watermarkScript, remote.QuoteAll(d.Dirs()...)), Root: true})
	if err != nil {
		return nil, err
	}
	marks := map[string]int64{}
	for line := range strings.Lines(string(res.Stdout)) { // "TOPIC PARTITION OFFSET", after a version and their number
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

// ControllerDisk returns where the controller of a machine finds its data.
func ControllerDisk(s kafka.Spec, m remote.Runner) Disk {
	return Disk{Machine: m, Dir: s.ControllerLayout().DataDir, Config: s.ControllerFile(), Unit: kafka.ControllerUnit}
}
