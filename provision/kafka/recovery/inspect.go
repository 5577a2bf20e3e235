package recovery

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/storage"
	"weir/provision/mount"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// NodeState is the result of inspecting a node's machine.
type NodeState struct {
	Node
	// Lost is true if the node is rebuilt instead of being used as a survivor.
	Lost bool
	// Unreachable is the connection error if the machine could not be inspected.
	Unreachable error
	// Log is the node's copy of the metadata log. It is read only on survivors.
	Log MetadataLog

	// replaced is true if an unfinished change has taken the node out of service for its successor.
	replaced bool
	// promoted is true if an unfinished change has added the controller role to the broker's file.
	promoted bool
	// predecessor is the machine that had the node before that change, if the node is a successor.
	predecessor string
	dir         storage.MetadataDir
	installation
}

// HasMetadata reports whether the node has a formatted directory with a metadata log.
func (n *NodeState) HasMetadata() bool { return n.dir.Formatted && n.dir.Records }

// Installed reports whether the node's service and configuration are on the machine.
func (n *NodeState) Installed() bool { return n.dir.Installed && n.user != "" }

// installation describes a node's service and the files of its metadata log.
type installation struct {
	// user runs the service, and userHome is that user's home directory.
	user, userHome string
	// enabled is true if the service starts at boot.
	enabled bool
	// release is the Kafka version that the service runs.
	release string
	// config is the content of the node's properties file.
	config string
	// segments and snapshots are sorted by offset.
	segments, snapshots []logFile
	// electionEpoch is the epoch in the quorum-state file, which can be higher than any epoch in the log.
	electionEpoch int32
}

// logFile is a segment or snapshot of the metadata log.
type logFile struct {
	name string
	size int64
	// offset is a segment's base offset or a snapshot's end offset. Only snapshots have an epoch.
	offset int64
	epoch  int32
}

// prelude starts every script of this package.
const prelude = "set -eu\nexport LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"

// metadataLogDir is the directory of the metadata log within a node's first data directory.
const metadataLogDir = "__cluster_metadata-0"

//go:embed installation.sh
var installationScript string

// maxInstallationBytes is enough for a properties file and thousands of file names.
const maxInstallationBytes = 4 << 20

var logFileName = regexp.MustCompile(`^(\d{20})(?:\.log|-(\d{10})\.checkpoint)$`)

func (n Node) logDir() string { return n.disk.Dir + "/" + metadataLogDir }

func (c Cluster) readInstallation(ctx context.Context, n Node) (installation, error) {
	text := prelude + fmt.Sprintf("unit=%s config=%s home=%s log=%s\n", remote.Quote(n.disk.Unit), remote.Quote(n.disk.Config), remote.Quote(c.home), remote.Quote(n.logDir()))
	res, err := n.disk.Machine.Run(ctx, remote.Script{Step: "inspect the Kafka installation", Text: text + installationScript, Root: true, Limit: maxInstallationBytes})
	if err != nil {
		return installation{}, err
	}
	var in installation
	for line := range strings.Lines(string(res.Stdout)) {
		if err := in.parse(strings.Fields(line)); err != nil {
			return in, fmt.Errorf("%s: unexpected output %.80q: %w", n, line, err)
		}
	}
	return in, nil
}

func (in *installation) parse(fields []string) error {
	if len(fields) < 2 {
		return nil
	}
	switch key, value, last := fields[0], fields[1], fields[len(fields)-1]; key {
	case "user":
		in.user, in.userHome = value, last
	case "unit":
		in.enabled = true
	case "release":
		in.release = value
	case "config":
		content, err := base64.StdEncoding.DecodeString(value)
		in.config = string(content)
		return err
	case "epoch":
		epoch, err := strconv.ParseInt(value, 10, 32)
		in.electionEpoch = int32(epoch)
		return err
	case "file":
		return in.addFile(value, last)
	}
	return nil
}

func (in *installation) addFile(name, size string) error {
	match := logFileName.FindStringSubmatch(name)
	if match == nil {
		return nil
	}
	bytes, sizeErr := strconv.ParseInt(size, 10, 64)
	offset, offsetErr := strconv.ParseInt(match[1], 10, 64)
	file := logFile{name: name, size: bytes, offset: offset}
	if match[2] == "" {
		in.segments = append(in.segments, file)
		return errors.Join(sizeErr, offsetErr)
	}
	epoch, epochErr := strconv.ParseInt(match[2], 10, 32)
	file.epoch = int32(epoch)
	in.snapshots = append(in.snapshots, file)
	return errors.Join(sizeErr, offsetErr, epochErr)
}

// activeSegment returns the newest segment, or the zero value if there is none.
func (in installation) activeSegment() logFile {
	if len(in.segments) == 0 {
		return logFile{}
	}
	return in.segments[len(in.segments)-1]
}

// inspect reads the data directory and installation of every node. An unreachable machine is not an error.
func (c Cluster) inspect(ctx context.Context) ([]*NodeState, error) {
	var states []*NodeState
	for _, n := range c.nodes {
		states = append(states, &NodeState{Node: n})
	}
	return states, parallel.Each(states, func(n *NodeState) (err error) {
		if n.dir, err = n.disk.Metadata(ctx, n.ID); err == nil {
			n.installation, err = c.readInstallation(ctx, n.Node)
		}
		if err == nil && !n.enabled && c.hasSuccessor(n.Node) { // its data is kept, but the node never starts again
			n.dir, n.installation, n.replaced = storage.MetadataDir{Machine: n.Machine, ID: n.ID}, installation{}, true
		}
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable && ctx.Err() == nil {
			n.Unreachable = err
			return nil
		}
		return err
	})
}

// checkMounts returns an error if a node's disk is not mounted. Its metadata may then not be lost at all.
func checkMounts(ctx context.Context, nodes []*NodeState) error {
	return parallel.Each(filter(nodes, func(n *NodeState) bool { return n.Unreachable == nil }), func(n *NodeState) error {
		return mount.Check(ctx, n.disk.Machine, n.disk.Dirs()...)
	})
}

func isController(n *NodeState) bool { return n.Controller }
func isBroker(n *NodeState) bool     { return n.Broker }
func isLost(n *NodeState) bool       { return n.Lost }
func isSurvivor(n *NodeState) bool   { return !n.Lost }

func hasCheckpoint(n *NodeState) bool { return n.dir.Recovering != "" }

func machinesOf(nodes []*NodeState) []string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Machine)
	}
	return slices.Compact(names)
}

func idsOf(nodes []*NodeState) []int32 {
	var ids []int32
	for _, n := range nodes {
		ids = append(ids, n.ID)
	}
	return ids
}
