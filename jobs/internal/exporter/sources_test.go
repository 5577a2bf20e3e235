package exporter

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"weir/jobs/internal/program"
)

// serveBody starts a server with one fixed response and returns its address.
func serveBody(t *testing.T, path, body string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != path {
			t.Errorf("asked for %s, want %s", r.URL.Path, path)
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// wantGauges passes an address to a source's flag, and checks the metrics that the exporter collects.
func wantGauges(t *testing.T, flag, address string, want map[string]float64) {
	t.Helper()
	var s Settings
	flags := program.NewFlags("weir-exporter", io.Discard)
	if _, done := flags.Read([]string{"--brokers", "a=127.0.0.1:1", "--" + flag, address}, io.Discard, s.flags(flags)); done {
		t.Fatalf("--%s was rejected", flag)
	}
	got := map[string]float64{}
	for _, g := range querySources(s.Sources) {
		got[g.Name] = g.Value
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestQueryNameNode(t *testing.T) {
	at := serveBody(t, "/jmx", `{"beans": [
		{"name": "Hadoop:service=NameNode,name=FSNamesystem", "MissingBlocks": 2, "UnderReplicatedBlocks": 7, "CapacityTotal": 100, "CapacityRemaining": 40},
		{"name": "Hadoop:service=NameNode,name=NameNodeInfo", "LiveNodes": "{\"a:9866\": {}, \"b:9866\": {}}"}]}`)
	wantGauges(t, "hdfs", at, map[string]float64{
		"hdfs_datanodes": 2, "hdfs_blocks_missing": 2, "hdfs_blocks_under_replicated": 7, "hdfs_size_bytes": 100, "hdfs_free_bytes": 40,
	})
	wantGauges(t, "hdfs", serveBody(t, "/jmx", `{"beans": []}`), nil) // the NameNode is starting
}

func TestQuerySparkMaster(t *testing.T) {
	at := serveBody(t, "/json/", `{"workers": [{"state": "ALIVE", "cores": 4, "coresused": 3}, {"state": "DEAD", "cores": 4, "coresused": 0}]}`)
	wantGauges(t, "spark", at, map[string]float64{"spark_workers": 1, "spark_cores": 4, "spark_cores_used": 3})
}
