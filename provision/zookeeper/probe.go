package zookeeper

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/provision/timeout"
)

const (
	// probeTimeout bounds one four-letter word: a member that serves answers
	// within milliseconds, and one that garbage collects for longer is not well.
	probeTimeout = 5 * time.Second
	// answerLimit bounds an answer in bytes; srvr and conf need about one KiB.
	maxResponseBytes = 64 << 10
)

// The modes a member can be in.
const (
	Leader     = "leader"
	Follower   = "follower"
	Observer   = "observer"
	Standalone = "standalone"
)

// Status holds a member's report about itself.
type Status struct {
	Mode    string `json:"mode"`
	Version string `json:"version"`
	// ID is its myid; 0 where the member did not say (before 3.5).
	ID int `json:"id"`
	// ZxID is the last transaction it has seen: epoch in the upper 32 bits.
	ZxID uint64 `json:"zxid"`
	// Connections are its clients, this probe included.
	Connections int `json:"connections"`
	// Outstanding are requests that wait for an answer.
	Outstanding int `json:"outstanding"`
	// Membership are the server lines that it runs with, sorted; empty before 3.5.
	Membership []string `json:"membership,omitempty"`
}

// NotServingError says that a member runs but has no quorum to serve with, or
// refuses the question.
type NotServingError struct{ Answer string }

func (e *NotServingError) Error() string { return "does not serve: " + e.Answer }

// Probe asks the member at address (host:port) for its status, twice through
// dial. A member that answers without serving is a *NotServingError.
func Probe(ctx context.Context, dial remote.Dialer, address string) (Status, error) {
	resp, err := sendCommand(ctx, dial, address, "srvr")
	if err != nil {
		return Status{}, err
	}
	s, err := parseServer(resp)
	if err != nil {
		return Status{}, err
	}
	resp, err = sendCommand(ctx, dial, address, "conf")
	if err != nil {
		return Status{}, err
	}
	s.ID, s.Membership = parseConf(resp)
	return s, nil
}

// ask sends one four-letter word and reads until the member closes.
func sendCommand(ctx context.Context, dial remote.Dialer, address, word string) ([]byte, error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	conn, err := dial.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("zookeeper %s: %w", address, err)
	}
	defer conn.Close()
	// Closing works on every connection; those through SSH know no deadlines.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if _, err = io.WriteString(conn, word); err == nil {
		var resp []byte
		if resp, err = io.ReadAll(io.LimitReader(conn, maxResponseBytes+1)); err == nil {
			if len(resp) > maxResponseBytes {
				return nil, fmt.Errorf("zookeeper %s: the answer to %s is longer than %d bytes", address, word, maxResponseBytes)
			}
			return resp, nil
		}
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return nil, fmt.Errorf("zookeeper %s: %s was not answered: %w", address, word, err)
}

// parseServer reads the answer to srvr: "Name: value" lines.
func parseServer(resp []byte) (Status, error) {
	fields := maps.Collect(lines(resp, ":"))
	s := Status{Mode: fields["Mode"]}
	switch s.Mode {
	case Leader, Follower, Observer, Standalone:
	default:
		return Status{}, &NotServingError{Answer: firstLine(resp)}
	}
	// "3.8.4-9316c2a, built on 2024-02-12 22:16 UTC"
	version, _, _ := strings.Cut(fields["Zookeeper version"], ",")
	s.Version, _, _ = strings.Cut(version, "-")
	var err error
	if s.ZxID, err = strconv.ParseUint(fields["Zxid"], 0, 64); err != nil {
		return Status{}, fmt.Errorf("zookeeper answered srvr with the zxid %q: %w", fields["Zxid"], err)
	}
	// Missing counts are 0: 3.3 did not have them and nothing depends on them.
	s.Connections, _ = strconv.Atoi(fields["Connections"])
	s.Outstanding, _ = strconv.Atoi(fields["Outstanding"])
	return s, nil
}

// parseConf reads myid and membership from the answer to conf: "name=value" lines.
func parseConf(resp []byte) (id int, membership []string) {
	for key, value := range lines(resp, "=") {
		switch {
		case key == "serverId":
			id, _ = strconv.Atoi(value)
		case strings.HasPrefix(key, "server."):
			// What follows is the client address, which a member knows of itself alone.
			peer, _, _ := strings.Cut(value, ";")
			membership = append(membership, key+"="+peer)
		}
	}
	slices.Sort(membership)
	return id, membership
}

// lines yields what stands before and after the first separator of each line.
func lines(text []byte, separator string) func(yield func(string, string) bool) {
	return func(yield func(string, string) bool) {
		scan := bufio.NewScanner(bytes.NewReader(text))
		for scan.Scan() {
			key, value, ok := strings.Cut(scan.Text(), separator)
			if ok && !yield(strings.TrimSpace(key), strings.TrimSpace(value)) {
				return
			}
		}
	}
}

// quotedLimit bounds what of a stranger's answer goes into a message.
const quotedLimit = 120

func firstLine(resp []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(resp)), "\n")
	if line == "" {
		return "empty answer"
	}
	return strings.Trim(strconv.QuoteToGraphic(line[:min(len(line), quotedLimit)]), `"`)
}

// Disk describes a member's data and configuration on disk, whether it runs or not.
type Disk struct {
	// Holds says that it has taken part in an ensemble, or served alone: it has
	// transactions, a snapshot of some, or the epoch of a leader. A member that was
	// only started has none of them.
	Holds bool
	// Epoch is that of the last leader that it has followed.
	Epoch uint64
	// Listed are the server lines of its configuration, sorted.
	Listed []string
}

// diskAnswer limits the script's output, in bytes: it has room for a line of each of 255
// members.
const maxDiskOutput = 64 << 10

// diskScript says "epoch N", "holds" and the lines "server.N=…". What a member writes
// when it starts for the first time is a snapshot of nothing, snapshot.0
// (FileTxnSnapLog.restore).
const diskScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ -f %[1]s ]; then grep '^server\.' %[1]s || true; fi
for dir in %[2]s; do
  if [ -f "$dir/currentEpoch" ]; then echo "epoch $(head -c 20 "$dir/currentEpoch")"; fi
  for f in "$dir"/log.* "$dir"/snapshot.*; do
    if [ -e "$f" ] && [ "${f##*/}" != snapshot.0 ]; then echo holds; break; fi
  done
done
`

// ReadDisk looks at what the member on a machine has in its data directory.
func (s Spec) ReadDisk(ctx context.Context, r remote.Runner) (Disk, error) {
	script := fmt.Sprintf(diskScript, remote.Quote(s.ConfigFile()), remote.QuoteAll(s.dataDirs()...))
	res, err := r.Run(ctx, remote.Script{Step: "look at the ensemble's data", Text: script, Root: true, Limit: maxDiskOutput})
	if err != nil {
		return Disk{}, err
	}
	var d Disk
	for line := range strings.Lines(string(res.Stdout)) {
		line = strings.TrimSpace(line)
		what, value, _ := strings.Cut(line, " ")
		switch {
		case strings.HasPrefix(line, "server."):
			d.Listed = append(d.Listed, line)
		case what == "holds":
			d.Holds = true
		case what == "epoch":
			if d.Epoch, err = strconv.ParseUint(strings.TrimSpace(value), 10, 64); err != nil {
				return Disk{}, fmt.Errorf("machine %s: %s/currentEpoch holds no epoch: %w", r.Machine(), s.dataDirs()[0], err)
			}
			d.Holds = d.Holds || d.Epoch > 0
		}
	}
	slices.Sort(d.Listed)
	return d, nil
}

// dataDirs returns the directory of the snapshots and, where one is set, that of the
// transaction log.
func (s Spec) dataDirs() []string {
	s = s.WithDefaults()
	dirs := []string{s.Layout.DataDir + version2}
	if log := s.Config["dataLogDir"]; log != "" {
		dirs = append(dirs, strings.TrimSuffix(log, "/")+version2)
	}
	return dirs
}

// version2 is the name of the directory that ZooKeeper makes in its data directories.
const version2 = "/version-2"
