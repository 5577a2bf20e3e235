// Package hdfs collects the exporter's HDFS metrics from the NameNode.
package hdfs

import (
	"encoding/json"

	"weir/jobs/internal/exporter/source"
)

// Source describes HDFS to the exporter.
func Source() source.Source {
	return source.Source{
		Flag: "hdfs", Usage: "`host:port` of the HDFS NameNode web UI",
		Query: func(address string) []source.Gauge { return queryNameNode(address).gauges() },
	}
}

// FileSystem is the state of HDFS as reported by its NameNode.
type FileSystem struct {
	// Nodes is the number of live DataNodes.
	Nodes int
	// Missing is the number of blocks with no replica, and Few the number of under-replicated blocks.
	Missing, UnderReplicated int64
	Size, Free               int64
}

func (f *FileSystem) gauges() []source.Gauge {
	if f == nil {
		return nil
	}
	return []source.Gauge{
		{Name: "hdfs_datanodes", Help: "Number of live HDFS DataNodes.", Value: float64(f.Nodes)},
		{Name: "hdfs_blocks_missing", Help: "Number of HDFS blocks with no replica.", Value: float64(f.Missing)},
		{Name: "hdfs_blocks_under_replicated", Help: "Number of under-replicated HDFS blocks.", Value: float64(f.UnderReplicated)},
		{Name: "hdfs_size_bytes", Help: "Total HDFS capacity in bytes.", Value: float64(f.Size)},
		{Name: "hdfs_free_bytes", Help: "Remaining HDFS capacity in bytes.", Value: float64(f.Free)},
	}
}

// queryNameNode returns the state of HDFS, or nil if the NameNode does not respond.
func queryNameNode(address string) *FileSystem {
	var resp struct {
		Beans []struct {
			LiveNodes                            *string
			MissingBlocks, UnderReplicatedBlocks *int64
			CapacityTotal, CapacityRemaining     *int64
		}
	}
	if source.Get("http://"+address+"/jmx?qry=Hadoop:service=NameNode,name=*", &resp) != nil {
		return nil
	}
	var f FileSystem
	ready := false
	for _, b := range resp.Beans {
		for from, to := range map[*int64]*int64{b.MissingBlocks: &f.Missing, b.UnderReplicatedBlocks: &f.UnderReplicated, b.CapacityTotal: &f.Size, b.CapacityRemaining: &f.Free} {
			if from != nil {
				*to = *from
			}
		}
		if b.LiveNodes != nil {
			var live map[string]json.RawMessage
			ready = json.Unmarshal([]byte(*b.LiveNodes), &live) == nil
			f.Nodes = len(live)
		}
	}
	if !ready { // the NameNode is still starting
		return nil
	}
	return &f
}
