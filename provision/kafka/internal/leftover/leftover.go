// Package leftover finds the settings of deleted topics that a KRaft node applies to later topics of the same name.
//
// A starting node replays the metadata log after its latest snapshot as one change. A topic's removal then drops its settings
// only if the snapshot has some (ConfigurationsDelta.replay), so settings that were written after the snapshot can survive. The
// node's next snapshot preserves them. No request reveals them before a restart, so this package reads the nodes' files.
//
// This package is not part of weir's public API.
package leftover

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Machine is a machine that may have copies of the metadata.
type Machine struct {
	On remote.Runner
	// Dirs lists data directories in addition to the installed nodes' directories, as for a node that is being adopted.
	Dirs []string
	// Required is true if a failure to read this machine is an error. Other machines are omitted if they cannot be read.
	Required bool
}

// Setting is a topic setting that a node has, or can have after a restart, although it was not set on the current topic.
type Setting struct {
	Topic, Key, Value string
	// Deleted is true if no topic has the name now.
	Deleted bool
	// Proven is true if the log shows that the setting predates the topic. Otherwise, only some of the snapshots have it.
	Proven bool
}

// maxLogSources is the number of most recently written logs that are read, in addition to the required machines' logs.
const maxLogSources = 3

// Find returns the leftover settings, sorted by topic and key, and the end offset of the metadata log that it has read.
func Find(ctx context.Context, machines []Machine) (found []Setting, end int64, err error) {
	perMachine, errs := parallel.Try(machines, func(m Machine) ([]node, error) {
		nodes, err := m.readSnapshots(ctx)
		return nodes, m.ifRequired(err)
	})
	nodes := slices.Concat(perMachine...)
	if err := cmp.Or(ctx.Err(), errors.Join(errs...)); err != nil || len(nodes) == 0 {
		return nil, 0, err
	}
	from := slices.MinFunc(nodes, func(a, b node) int { return cmp.Compare(a.offset, b.offset) }).offset
	logs, errs := parallel.Try(logSources(nodes), func(n node) (metadataLog, error) {
		log, err := n.readLog(ctx, from)
		return log, n.machine.ifRequired(err)
	})
	if err := cmp.Or(ctx.Err(), errors.Join(errs...)); err != nil {
		return nil, 0, err
	}
	log := merge(logs)
	var images []image
	for _, n := range nodes {
		if log.start <= n.offset && n.offset <= log.end { // a node that is further behind gets the leader's snapshot
			images = append(images, replay(n.snapshot, n.offset, log.records))
		}
	}
	return compare(images), log.end, nil
}

func (m Machine) ifRequired(err error) error {
	if m.Required {
		return err
	}
	return nil
}

func logSources(nodes []node) (sources []node) {
	for i, n := range slices.SortedStableFunc(slices.Values(nodes), func(a, b node) int { return cmp.Compare(a.idle, b.idle) }) {
		if i < maxLogSources || n.machine.Required {
			sources = append(sources, n)
		}
	}
	return sources
}

// compare returns the settings that are stale in one of the images, or missing from one of them.
func compare(images []image) []Setting {
	found := map[[2]string]Setting{}
	for _, one := range images {
		for topic, entries := range one.settings {
			for key, e := range entries {
				missing := func(other image) bool { _, has := other.settings[topic][key]; return !has }
				if id := [2]string{topic, key}; e.stale || !found[id].Proven && slices.ContainsFunc(images, missing) {
					found[id] = Setting{Topic: topic, Key: key, Value: e.value, Deleted: !one.exists[topic], Proven: e.stale}
				}
			}
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b Setting) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Key, b.Key))
	})
}
