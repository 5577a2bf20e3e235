package hdfs

import (
	"context"
	"fmt"
	"strconv"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/hdfs"
)

// Status describes the file system, as reported by its NameNode.
type Status struct {
	URI string `json:"uri"`
	hdfs.View
	// Error explains why the query to the NameNode failed. If it is set, the other fields hold no data from the
	// NameNode.
	Error     string     `json:"error,omitempty"`
	DataNodes []DataNode `json:"dataNodes"`
}

// DataNode is the status of one declared DataNode.
type DataNode struct {
	Machine string `json:"machine"`
	// Live is true if the DataNode reports to the NameNode and serves blocks to clients.
	Live       bool  `json:"live"`
	Blocks     int64 `json:"blocks"`
	FreeBytes  int64 `json:"freeBytes"`
	TotalBytes int64 `json:"totalBytes"`
}

// Query queries the NameNode. It returns nil if the cluster has no HDFS.
func Query(ctx context.Context, s *opsconn.Session) *Status {
	if s.Cluster.HDFS == nil {
		return nil
	}
	spec := hdfs.SpecFromInventory(s.Cluster)
	found := &Status{URI: spec.URI()}
	view, err := spec.Ask(ctx, s.On(spec.NameNode.Machine))
	if err != nil {
		found.Error = err.Error()
	}
	found.View = view
	for _, d := range spec.DataNodes {
		node := view.DataNodes[d.Address]
		found.DataNodes = append(found.DataNodes, DataNode{d.Machine, node.Live(), node.Blocks, node.Free, node.Capacity})
	}
	return found
}

// String summarizes the file system in one line.
func (h Status) String() string {
	switch {
	case h.Error != "":
		return "HDFS " + h.URI + ": " + table.Clean(h.Error)
	case h.SafeMode != "":
		return "HDFS " + h.URI + ", read-only: " + table.Clean(h.SafeMode)
	}
	text := fmt.Sprintf("HDFS %s, %d files", h.URI, h.Files)
	if n := h.Missing; n > 0 {
		text += fmt.Sprintf(", %d blocks missing", n)
	}
	if n := h.UnderReplicated; n > 0 {
		text += fmt.Sprintf(", %d blocks under-replicated", n)
	}
	return text
}

// Table lists the DataNodes.
func (h Status) Table(style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("DATANODE", "STATE", "BLOCKS", "FREE")
	for _, d := range h.DataNodes {
		switch {
		case h.Error != "":
			t.BadRow(d.Machine, "unknown: NameNode did not respond", "-", "-")
		case !d.Live:
			t.BadRow(d.Machine, "not live", "-", "-")
		default:
			t.Row(d.Machine, "live", strconv.FormatInt(d.Blocks, 10), table.Bytes(d.FreeBytes)+" of "+table.Bytes(d.TotalBytes))
		}
	}
	return t
}

// Unavailable lists the DataNodes that are known not to be live.
func (h Status) Unavailable() (all []string) {
	for _, d := range h.DataNodes {
		if h.Error == "" && !d.Live {
			all = append(all, "DataNode on "+d.Machine)
		}
	}
	return all
}
