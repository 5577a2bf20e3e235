package verify

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/topics/config"
	"weir/provision/inventory"
	"weir/provision/remote"
)

const (
	// minBatchBytes is a batch header of 61 bytes and a record without a key or a value.
	minBatchBytes = 68
	// minCommitBytes adds the key and the value of an offset commit, with names of one letter.
	minCommitBytes = minBatchBytes + 12 + 24
)

// rejected names the writes that a size limit rules out entirely, or returns "". commits is true if it applies to offset commits.
func rejected(limit string, commits bool) string {
	switch n, err := strconv.Atoi(limit); {
	case err != nil:
	case n < minBatchBytes:
		return "every write"
	case n < minCommitBytes && commits:
		return "every offset commit"
	}
	return ""
}

// evalSizeLimits reports the size limits that no batch can meet. It leaves a declared topic's own limit to the comparison with the
// stack file, which may block writes on purpose.
func evalSizeLimits(c inventory.Cluster, s settings) (f []report.Finding) {
	const expected = "a limit that admits records"
	for _, machine := range slices.Sorted(maps.Keys(s.sizeLimits)) {
		limit := s.sizeLimits[machine]
		if what := rejected(limit.Value, s.topics[offsetsTopic].overrides[config.TopicSizeKey] == ""); what != "" {
			f = append(f, report.Finding{
				Kind: report.HarmfulSetting, Machine: machine, Found: fmt.Sprintf("the default size limit %s=%s rejects %s", config.BrokerSizeKey, limit.Value, what),
				Expected: expected, Next: raiseBrokerLimit(c.Kafka.Brokers[machine], limit.Source), Cause: true,
			})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.topics)) {
		limit := s.topics[name].overrides[config.TopicSizeKey]
		if what := rejected(limit, name == offsetsTopic); what != "" && !slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool { return t.Name == name }) {
			f = append(f, report.Finding{
				Topic: name, Machine: strings.Join(brokerMachines(c), ", "), Found: fmt.Sprintf("topic %s rejects %s, because it has %s=%s", name, what, config.TopicSizeKey, limit),
				Expected: expected, Next: fmt.Sprintf("`ops config set topic %s --unset %s`", remote.Quote(name), config.TopicSizeKey), Cause: true, Tolerated: true,
			})
		}
	}
	return f
}

// raiseBrokerLimit returns the fix for a broker's limit. An update applies a declared limit as a per-broker value.
func raiseBrokerLimit(id int32, source sarama.ConfigSource) string {
	const declared = "raise it in kafka.config and run " + report.Up
	switch source {
	case sarama.SourceDynamicDefaultBroker:
		return "`ops config set broker all --unset " + config.BrokerSizeKey + "`"
	case sarama.SourceDynamicBroker:
		return fmt.Sprintf("`ops config set broker %d --unset %s`; if the stack file declares the limit, %s", id, config.BrokerSizeKey, declared)
	}
	return declared
}
