package exporter

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// FileSystem is the state of HDFS as reported by its NameNode.
type FileSystem struct {
	// Nodes is the number of live DataNodes.
	Nodes int
	// Missing is the number of blocks with no replica, and Few the number of under-replicated blocks.
	Missing, Few int64
	Size, Free   int64
}

// Spark is the number of live workers and their total and used cores, as reported by the Spark master.
type Spark struct{ Workers, Cores, Used int }

var (
	hdfsNodes           = metric("hdfs_datanodes", "Number of live HDFS DataNodes.")
	hdfsMissing         = metric("hdfs_blocks_missing", "Number of HDFS blocks with no replica.")
	hdfsUnderReplicated = metric("hdfs_blocks_under_replicated", "Number of under-replicated HDFS blocks.")
	hdfsSize            = metric("hdfs_size_bytes", "Total HDFS capacity in bytes.")
	hdfsFree            = metric("hdfs_free_bytes", "Remaining HDFS capacity in bytes.")
	sparkWorkers        = metric("spark_workers", "Number of live workers registered with the Spark master.")
	sparkCores          = metric("spark_cores", "Total number of cores on live Spark workers.")
	sparkUsed           = metric("spark_cores_used", "Number of Spark worker cores in use.")
)

func (f *FileSystem) collect(gauge func(*prometheus.Desc, float64, ...string)) {
	if f == nil {
		return
	}
	gauge(hdfsNodes, float64(f.Nodes))
	gauge(hdfsMissing, float64(f.Missing))
	gauge(hdfsUnderReplicated, float64(f.Few))
	gauge(hdfsSize, float64(f.Size))
	gauge(hdfsFree, float64(f.Free))
}

func (s *Spark) collect(gauge func(*prometheus.Desc, float64, ...string)) {
	if s == nil {
		return
	}
	gauge(sparkWorkers, float64(s.Workers))
	gauge(sparkCores, float64(s.Cores))
	gauge(sparkUsed, float64(s.Used))
}

// queryNameNode returns the state of HDFS, or nil if the NameNode does not respond. An alert covers that case.
func queryNameNode(address string) *FileSystem {
	var resp struct {
		Beans []struct {
			LiveNodes                            *string
			MissingBlocks, UnderReplicatedBlocks *int64
			CapacityTotal, CapacityRemaining     *int64
		}
	}
	if address == "" || get("http://"+address+"/jmx?qry=Hadoop:service=NameNode,name=*", &resp) != nil {
		return nil
	}
	var f FileSystem
	ready := false
	for _, b := range resp.Beans {
		for from, to := range map[*int64]*int64{b.MissingBlocks: &f.Missing, b.UnderReplicatedBlocks: &f.Few, b.CapacityTotal: &f.Size, b.CapacityRemaining: &f.Free} {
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

func querySparkMaster(address string) *Spark {
	var resp struct {
		Workers []struct {
			State            string
			Cores, CoresUsed int
		}
	}
	if address == "" || get("http://"+address+"/json/", &resp) != nil {
		return nil
	}
	var s Spark
	for _, w := range resp.Workers {
		if strings.EqualFold(w.State, "ALIVE") {
			s.Workers, s.Cores, s.Used = s.Workers+1, s.Cores+w.Cores, s.Used+w.CoresUsed
		}
	}
	return &s
}

// get fetches url and decodes the JSON response.
func get(url string, into any) error {
	const maxResponseBytes = 8 << 20
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(into)
}
