package leftover

import (
	"bytes"
	"compress/gzip"
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"time"

	"weir/provision/kafka"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

var (
	//go:embed snapshots.sh
	snapshotsScript string
	//go:embed log.sh
	logScript string
)

const (
	// maxOutputBytes and maxDecodedBytes allow for a full segment of 1 GiB, which a node that was down for long must replay.
	maxOutputBytes, maxDecodedBytes = 512 << 20, 2 << 30
	// readTimeout allows for that much data. A machine that is not required may be down, and gets only optionalTimeout.
	readTimeout, optionalTimeout = 2 * time.Minute, 8 * time.Second
)

// node is one copy of the metadata.
type node struct {
	machine Machine
	dir     string
	// idle is the number of seconds since its log was written.
	idle int64
	// snapshot holds the records of its latest snapshot, which covers the log before offset.
	snapshot []record
	offset   int64
}

func (m Machine) readSnapshots(ctx context.Context) (nodes []node, _ error) {
	const step = "read the metadata snapshots"
	if !m.Required {
		var cancel context.CancelFunc
		ctx, cancel = timeout.Limit(ctx, optionalTimeout)
		defer cancel()
	}
	installed := kafka.Spec{}.WithDefaults()
	out, err := m.run(ctx, step, fmt.Sprintf("broker_config=%s controller_config=%s\nset -- %s\n%s",
		remote.Quote(installed.ConfigFile()), remote.Quote(installed.ControllerFile()), remote.QuoteAll(m.Dirs...), snapshotsScript))
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(out) {
		n, err := m.parseNode(line)
		if err != nil {
			return nil, fmt.Errorf("machine %s: %s: %w", m.On.Machine(), step, err)
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

func (m Machine) parseNode(line []byte) (node, error) {
	fields := bytes.Split(line, []byte{'\t'})
	if len(fields) != 3 {
		return node{}, fmt.Errorf("unexpected output %.80q", line)
	}
	n := node{machine: m, dir: string(fields[0])}
	if _, err := fmt.Sscanf(string(fields[1]), "%d %d", &n.idle, &n.offset); err != nil {
		return n, err
	}
	snapshot, err := unpack(fields[2])
	n.snapshot = snapshot.records
	return n, err
}

// readLog returns the node's log from an offset on, or from its start if that is later.
func (n node) readLog(ctx context.Context, from int64) (metadataLog, error) {
	const step = "read the recent metadata records"
	out, err := n.machine.run(ctx, step, fmt.Sprintf("dir=%s from=%d\n%s", remote.Quote(n.dir), from, logScript))
	if err != nil {
		return metadataLog{}, err
	}
	log, err := unpack(out)
	if err != nil && !errors.Is(err, errTorn) { // the last batch is incomplete while the node writes it, and after a crash
		return metadataLog{}, fmt.Errorf("machine %s: %s: %w", n.machine.On.Machine(), step, err)
	}
	if log.end == 0 { // the node has only fetched a snapshot so far
		log.start, log.end = n.offset, n.offset
	}
	return log, nil
}

func (m Machine) run(ctx context.Context, step, text string) ([]byte, error) {
	ctx, cancel := timeout.Limit(ctx, readTimeout)
	defer cancel()
	res, err := m.On.Run(ctx, remote.Script{Step: step, Text: text, Root: true, Limit: maxOutputBytes})
	return res.Stdout, err
}

func unpack(encoded []byte) (metadataLog, error) {
	data, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(encoded)))
	if err != nil {
		return metadataLog{}, err
	}
	return decode(io.LimitReader(data, maxDecodedBytes))
}
