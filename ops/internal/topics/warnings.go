package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// warnFewReplicas warns if an internal topic gets fewer replicas than is usual for that number of brokers.
func (a commands) warnFewReplicas(t kafka.Topic, brokers int) {
	if usual := min(reassign.InternalReplicas, brokers); internaltopic.Is(t.Name) && int(t.ReplicationFactor) < usual {
		a.Console.Warn(fmt.Sprintf("internal topic %s will have %s instead of the usual %d; losing %s can then lose the state of everything that depends on it",
			t.Name, phrase.Count(int(t.ReplicationFactor), "replica"), usual, phrase.Count(int(t.ReplicationFactor), "broker")))
	}
}

// warnSmallMessages warns if set lowers the size limit named key for internal topics.
func (a commands) warnSmallMessages(set map[string]string, key string) {
	if warning := config.SizeWarning(set, key); warning != "" {
		a.Console.Warn(warning)
	}
}

// warnBrokerDefaults warns about the effects of new broker settings on the topics that inherit them.
func (a commands) warnBrokerDefaults(ctx context.Context, s *opsconn.Session, view cluster.View, set map[string]string) {
	a.warnSmallMessages(set, config.BrokerSizeKey)
	minISR, err := strconv.Atoi(strings.TrimSpace(set[kafka.MinISRKey]))
	if err != nil || len(view.Partitions) == 0 {
		return
	}
	var topics []kafka.Topic
	admin, err := s.Admin(ctx)
	if err == nil {
		defer admin.Close()
		topics, err = admin.Topics(ctx, view.TopicNames()...)
	}
	if err != nil {
		a.Console.Warn("cannot check which topics inherit " + kafka.MinISRKey + ": " + table.Clean(err.Error()))
	} else if names := inheritNeedsAll(topics, kafka.VersionOrDefault(s.Cluster.Kafka.Version), minISR); len(names) > 0 {
		a.Console.Warn(fmt.Sprintf("with %s=%d, acks=all writes to %s need every replica or more, so they fail at least while a broker is down or restarting: %s",
			kafka.MinISRKey, minISR, phrase.Count(len(names), "topic"), table.Clean(phrase.List(names))))
	}
}

// inheritNeedsAll returns the topics that inherit minISR from the brokers, and then cannot spare a replica.
func inheritNeedsAll(topics []kafka.Topic, v kafka.Version, minISR int) (names []string) {
	for _, t := range topics {
		if _, own := t.Config[kafka.MinISRKey]; !own && t.NeedsAll(v, minISR) {
			names = append(names, t.Name)
		}
	}
	return names
}

// countUnread fills d.UnreadBy, and returns the reasons why it may be incomplete.
func countUnread(ctx context.Context, s *opsconn.Session, d topic.Deletion) (problems []string) {
	ctx, cancel := timeout.Limit(ctx, app.ReadTimeout)
	defer cancel()
	groups, problems, err := group.DescribeLag(ctx, s, nil)
	if err != nil {
		problems = append(problems, err.Error())
	}
	for _, g := range groups {
		for _, p := range g.Partitions {
			if n := d.Unread(p.ID, p.Committed); p.Topic == d.Topic && n > 0 {
				d.UnreadBy[g.Name] += n
			}
		}
	}
	return problems
}

// warnUnread shows the results of countUnread. what names the records.
func (a commands) warnUnread(d topic.Deletion, what string, problems []string) {
	for _, name := range slices.Sorted(maps.Keys(d.UnreadBy)) {
		a.Console.Warn(fmt.Sprintf("group %s has not read %d of %s", table.Clean(name), d.UnreadBy[name], what))
	}
	if len(problems) > 0 {
		a.Console.Warn("cannot check all consumer groups: " + table.Clean(problems[0]))
	}
	if a.IsClient() {
		a.Console.Note("groups that you may not describe are not checked")
	}
}
