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
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// probeTimeout is the timeout for one four-letter command. A serving member responds within milliseconds,
	// and a longer garbage collection pause counts as unhealthy.
	probeTimeout = 5 * time.Second
	// maxResponseBytes limits the size of a response. srvr and conf return about 1 KiB.
	maxResponseBytes = 64 << 10
)

// The modes that a member can report.
const (
	Leader     = "leader"
	Follower   = "follower"
	Observer   = "observer"
	Standalone = "standalone"
)

// Status is the state that a member reports.
type Status struct {
	Mode    string `json:"mode"`
	Version string `json:"version"`
	// ID is the member's myid, or 0 if it is not reported, as before ZooKeeper 3.5.
	ID int `json:"id"`
	// ZxID is the last transaction ID that the member has seen. The upper 32 bits are the epoch.
	ZxID uint64 `json:"zxid"`
	// Connections is the number of client connections, including this probe.
	Connections int `json:"connections"`
	// Outstanding is the number of queued requests.
	Outstanding int `json:"outstanding"`
	// Membership lists the member's sorted server.N lines. It is empty before ZooKeeper 3.5.
	Membership []string `json:"membership,omitempty"`
	// Nodes is the number of znodes.
	Nodes int `json:"-"`

	// These are the directories of the running process, if it reports them.
	snapshotDir, logDir string
}

// NotServingError is returned when a member is running but has no quorum, or rejects the command.
type NotServingError struct{ Response string }

func (e *NotServingError) Error() string { return "not serving requests: " + e.Response }

// Probe returns the status of the member at address (host:port), using two connections. If the member responds
// but is not serving, the error is a *NotServingError.
func Probe(ctx context.Context, dial remote.Dialer, address string) (Status, error) {
	responses, errs := parallel.Try([]string{"srvr", "conf"}, func(word string) ([]byte, error) {
		return sendCommand(ctx, dial, address, word)
	})
	if errs[0] != nil {
		return Status{}, errs[0]
	}
	s, err := parseServer(responses[0])
	if err != nil {
		return Status{}, err
	}
	if errs[1] != nil {
		return Status{}, errs[1]
	}
	resp := responses[1]
	s.ID, s.Membership = parseConf(resp)
	if conf := maps.Collect(lines(resp, "=")); strings.HasSuffix(conf["dataDir"], version2) {
		s.snapshotDir, s.logDir = conf["dataDir"], conf["dataLogDir"]
	}
	return s, nil
}

// status returns the part of the status that srvr reports.
func (s server) status(ctx context.Context) (Status, error) {
	resp, err := sendCommand(ctx, s.dialer, s.address, "srvr")
	if err != nil {
		return Status{}, err
	}
	return parseServer(resp)
}

// sendCommand sends one four-letter command and reads the response until the member closes the connection.
func sendCommand(ctx context.Context, dial remote.Dialer, address, word string) ([]byte, error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	conn, err := dial.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("zookeeper %s: %w", address, err)
	}
	defer conn.Close()
	// Cancel by closing the connection, because SSH-tunneled connections do not support deadlines.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if _, err = io.WriteString(conn, word); err == nil {
		var resp []byte
		if resp, err = io.ReadAll(io.LimitReader(conn, maxResponseBytes+1)); err == nil {
			if len(resp) > maxResponseBytes {
				return nil, fmt.Errorf("zookeeper %s: the response to %s exceeds %d bytes", address, word, maxResponseBytes)
			}
			return resp, nil
		}
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return nil, fmt.Errorf("zookeeper %s: no response to %s: %w", address, word, err)
}

// parseServer parses the "Name: value" lines of a srvr response.
func parseServer(resp []byte) (Status, error) {
	fields := maps.Collect(lines(resp, ":"))
	s := Status{Mode: fields["Mode"]}
	switch s.Mode {
	case Leader, Follower, Observer, Standalone:
	default:
		return Status{}, &NotServingError{Response: firstLine(resp)}
	}
	// Example: "3.8.4-9316c2a, built on 2024-02-12 22:16 UTC"
	version, _, _ := strings.Cut(fields["Zookeeper version"], ",")
	s.Version, _, _ = strings.Cut(version, "-")
	var err error
	if s.ZxID, err = strconv.ParseUint(fields["Zxid"], 0, 64); err != nil {
		return Status{}, fmt.Errorf("invalid zxid %q in the ZooKeeper srvr response: %w", fields["Zxid"], err)
	}
	// Missing counts become 0. ZooKeeper 3.3 does not report them.
	s.Nodes, _ = strconv.Atoi(fields["Node count"])
	s.Connections, _ = strconv.Atoi(fields["Connections"])
	s.Outstanding, _ = strconv.Atoi(fields["Outstanding"])
	return s, nil
}

// parseConf parses the myid and the server list from the "name=value" lines of a conf response.
func parseConf(resp []byte) (id int, membership []string) {
	for key, value := range lines(resp, "=") {
		switch {
		case key == "serverId":
			id, _ = strconv.Atoi(value)
		case strings.HasPrefix(key, "server."):
			// Drop the client address, which a member knows only for itself.
			peer, _, _ := strings.Cut(value, ";")
			membership = append(membership, key+"="+peer)
		}
	}
	slices.Sort(membership)
	return id, membership
}

// lines yields the text before and after the first separator on each line.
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

// quotedLimit limits how much of an unexpected response is quoted in an error.
const quotedLimit = 120

func firstLine(resp []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(resp)), "\n")
	if line == "" {
		return "empty response"
	}
	return strings.Trim(strconv.QuoteToGraphic(line[:min(len(line), quotedLimit)]), `"`)
}

// Disk describes a member's data and configuration on disk, whether it runs or not.
type Disk struct {
	// Holds is true if the member has ever served, in an ensemble or standalone: it has a transaction log, a
	// non-empty snapshot or a leader's epoch. A member that has only been started has none of these.
	Holds bool
	// Epoch is the epoch of the last leader that the member followed.
	Epoch uint64
	// Listed holds the sorted server.N lines of its configuration.
	Listed []string
}

// maxDiskOutput limits the script's output, in bytes. It allows for the server lines of 255 members.
const maxDiskOutput = 64 << 10

// diskScript prints the server.N lines, "epoch N" and, if the member has data, "holds". It ignores snapshot.0,
// the empty snapshot that a member writes on its first start (FileTxnSnapLog.restore).
const diskScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ -f %[1]s ]; then grep '^server\.' %[1]s || true; fi
for dir in %[2]s; do
  if [ -f "$dir/currentEpoch" ]; then echo "epoch $(head -c 20 "$dir/currentEpoch")"; fi
  for f in "$dir"/log.* "$dir"/snapshot.*; do
    if [ -e "$f" ] && [ "${f##*/}" != snapshot.0 ]; then echo holds; break; fi
  done
done
`

// ReadDisk inspects the data directory and configuration of the member on a machine.
func (s Spec) ReadDisk(ctx context.Context, r remote.Runner) (Disk, error) {
	script := fmt.Sprintf(diskScript, remote.Quote(s.ConfigFile()), remote.QuoteAll(s.dataDirs()...))
	res, err := r.Run(ctx, remote.Script{Step: "inspect the ZooKeeper data directory", Text: script, Root: true, Limit: maxDiskOutput})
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
				return Disk{}, fmt.Errorf("machine %s: invalid epoch in %s/currentEpoch: %w", r.Machine(), s.dataDirs()[0], err)
			}
			d.Holds = d.Holds || d.Epoch > 0
		}
	}
	slices.Sort(d.Listed)
	return d, nil
}

// dataDirs returns the snapshot directory and, if dataLogDir is set, the transaction log directory.
func (s Spec) dataDirs() []string {
	s = s.WithDefaults()
	dirs := []string{s.Layout.DataDir + version2}
	if log := s.Config["dataLogDir"]; log != "" {
		dirs = append(dirs, strings.TrimSuffix(log, "/")+version2)
	}
	return dirs
}

// version2 is the subdirectory that ZooKeeper creates in its data directories.
const version2 = "/version-2"
