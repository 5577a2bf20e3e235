// Package spark collects the exporter's Spark metrics from the master.
package spark

import (
	"strings"

	"weir/jobs/internal/exporter/source"
)

// Source describes Spark to the exporter.
func Source() source.Source {
	return source.Source{
		Flag: "spark", Usage: "`host:port` of the Spark master web UI",
		Query: func(address string) []source.Gauge { return querySparkMaster(address).gauges() },
	}
}

// Spark is the number of live workers and their total and used cores, as reported by the Spark master.
type Spark struct{ Workers, Cores, Used int }

func (s *Spark) gauges() []source.Gauge {
	if s == nil {
		return nil
	}
	return []source.Gauge{
		{Name: "spark_workers", Help: "Number of live workers registered with the Spark master.", Value: float64(s.Workers)},
		{Name: "spark_cores", Help: "Total number of cores on live Spark workers.", Value: float64(s.Cores)},
		{Name: "spark_cores_used", Help: "Number of Spark worker cores in use.", Value: float64(s.Used)},
	}
}

func querySparkMaster(address string) *Spark {
	var resp struct {
		Workers []struct {
			State            string
			Cores, CoresUsed int
		}
	}
	if source.Get("http://"+address+"/json/", &resp) != nil {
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
