package monitoring

import (
	"context"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine/jvm"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// The log cleaner's metrics. uncleanableMetric has a series for each log directory.
const (
	deadCleanersMetric = "kafka_log_logcleaner_deadthreadcount"
	uncleanableMetric  = "kafka_log_logcleanermanager_uncleanable_partitions"
)

// agentTimeout limits a scrape of an agent, which normally takes a fraction of a second.
const agentTimeout = 3 * time.Second

// UncleanablePartitions returns the number of partitions that the broker on host has stopped compacting. known is false if its
// agent does not report that, for example because the broker started before monitoring was enabled.
func UncleanablePartitions(ctx context.Context, d remote.Dialer, host string) (count int, known bool) {
	_, port := AgentTarget(kafka.Unit)
	valid := true
	err := jvm.Lines(ctx, d, agentTimeout, "http://"+address.WithPort(host, port)+"/metrics", func(line string) {
		if strings.HasPrefix(line, uncleanableMetric+"{") {
			n, err := strconv.ParseUint(strings.TrimSuffix(line[strings.LastIndexByte(line, ' ')+1:], ".0"), 10, 24)
			count, known, valid = count+int(n), true, valid && err == nil
		}
	})
	if err != nil || !valid {
		return 0, false
	}
	return count, known
}
