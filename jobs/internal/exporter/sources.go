package exporter

import (
	"weir/jobs/internal/exporter/hdfs"
	"weir/jobs/internal/exporter/source"
	"weir/jobs/internal/exporter/spark"
)

// sources lists the components other than Kafka that the exporter can poll.
func sources() []source.Source {
	return []source.Source{
		hdfs.Source(),
		spark.Source(),
	}
}

// querySources returns the metrics of the sources that have an address and respond.
func querySources(addresses map[string]string) (all []source.Gauge) {
	for _, s := range sources() {
		if address := addresses[s.Flag]; address != "" {
			all = append(all, s.Query(address)...)
		}
	}
	return all
}
