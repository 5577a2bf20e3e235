package exporter

import (
	"strings"

	"weir/jobs/throughput"
)

// CalculatorEnd is the end offset of a partition of a calculator's input topic or dead-letter topic.
type CalculatorEnd struct {
	// Results is the common prefix of the calculator's output topics.
	Results   string
	Rejected  bool
	Partition int32
	Offset    int64
}

// calculatorEnds recognizes calculators by the names of their topics, because Prometheus cannot reach the jobs' own metrics. The
// offsets are not added up, because a partition without a leader would then look like a change.
func calculatorEnds(logs map[partition]throughput.Log) (all []CalculatorEnd) {
	for p, log := range logs {
		add := func(results string, rejected bool) {
			if _, publishes := logs[partition{Topic: results + ".popularity"}]; publishes {
				all = append(all, CalculatorEnd{results, rejected, p.ID, log.End})
			}
		}
		add(p.Topic, false)
		if _, taken := logs[partition{Topic: p.Topic + ".spark", ID: p.ID}]; !taken {
			add(p.Topic+".spark", false)
		}
		if results, ok := strings.CutSuffix(p.Topic, ".dead-letter"); ok {
			add(results, true)
		}
	}
	return all
}
