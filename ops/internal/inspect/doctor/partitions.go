package doctor

import (
	"fmt"

	"weir/ops/internal/inspect/status"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// Partitions records a problem if any partition has no leader. It ignores leftover canary topics.
func (r *Report) Partitions(found status.Status) {
	var offline []string
	var topic string
	for _, t := range found.Topics {
		for _, p := range t.Observed {
			if p.Offline() && !p.OfReceipt() {
				if offline = append(offline, p.String()); topic == "" {
					topic = remote.Quote(remote.Plain(t.Name))
				}
			}
		}
	}
	if len(offline) == 0 || found.Kafka == nil {
		return
	}
	fix := "find the brokers that hold the replicas with `ops topic describe " + topic + "`; if their data is permanently lost, "
	switch {
	case r.quorumLost():
		fix = "restore the quorum first, as described above"
	case len(r.fullDisks) > 0:
		fix = freeDiskFirst
	case r.blocked != "":
		fix = r.blocked
	case len(found.NeedElection()) > 0:
		fix = cluster.NoAutomaticElection + "; " + remote.Plain(cluster.ElectionHint(found.NeedElection(), ""))
	case len(found.Away) > 0:
		fix = "restore the services listed above first; find the brokers that hold the replicas with `ops topic describe " + topic + "`"
	case kafka.VersionOrDefault(found.Kafka.Version).Features.Has(kafka.ElectLeaders):
		fix += "preview an unclean leader election with `ops topic elect --unclean " + topic + " --dry-run`"
	default:
		fix += "see docs/data.md#when-the-lost-data-was-the-only-copy"
	}
	r.add("cluster", "partitions", Bad, fmt.Sprintf("%s without a leader: %s", phrase.Count(len(offline), "partition"), phrase.List(offline)), fix)
}
