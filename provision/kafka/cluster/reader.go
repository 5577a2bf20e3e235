package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// Part is a set of the parts of a [View] that need more than a metadata request.
type Part uint8

const (
	// Demotions is [View.Demotions].
	Demotions Part = 1 << iota
	// TopicSettings is [Partition.MinISR] and [Topic.ThrottledFollowers].
	TopicSettings
	// EligibleLeaders is [Partition.ELR] and [Partition.LastKnownELR]. Without TopicSettings, it covers only partitions with an empty ISR.
	EligibleLeaders

	allParts = Demotions | TopicSettings | EligibleLeaders
)

// Knows reports whether all of the parts have been read.
func (v View) Knows(parts Part) bool { return v.unknown&parts == 0 }

// Reader completes the views of [ViewOf]. An [Admin] reads all parts, and a quick read only those that it needs.
type Reader struct {
	Access adminapi.Access
	// Version must be restricted to the cluster's mode.
	Version kafka.Version
	// Restricted is true for an application's principal. A part that it may not read then stays unknown, and is not an error.
	Restricted bool
}

// Read returns a copy of v with the given parts, according to one broker. It opens b only if it needs it.
func (r Reader) Read(ctx context.Context, b *sarama.Broker, v View, parts Part) (_ View, err error) {
	if parts&(Demotions|TopicSettings) != 0 {
		_ = b.Open(r.Access.Config(ctx)) // no-op if already open; a failure surfaces in the next request
		if err = r.readSettings(b, &v, parts); err != nil {
			return v, err
		}
	}
	if parts&EligibleLeaders == 0 {
		return v, nil
	}
	if r.Version.UsesKRaft() && slices.ContainsFunc(v.Partitions, Partition.UnderMinISR) {
		v.Partitions = slices.Clone(v.Partitions)
		err = v.AskEligible(ctx, r.Access, b.Addr())
	}
	if err == nil {
		v.unknown &^= EligibleLeaders
	} else if r.Restricted { // a cluster that weir does not manage may be too old for the request
		err = nil
	}
	return v, err
}

// readSettings reads the demotions and the settings of all topics in one request.
func (r Reader) readSettings(b *sarama.Broker, v *View, parts Part) error {
	results, err := adminapi.Settings(b, settingsQueries(v.TopicNames(), parts)...)
	if err != nil {
		return err
	}
	return r.setSettings(v, parts, results)
}

func settingsQueries(topics []string, parts Part) []adminapi.ConfigQuery {
	var queries []adminapi.ConfigQuery
	if parts&Demotions != 0 {
		queries = append(queries, adminapi.ConfigQuery{Subject: adminapi.AllBrokers()})
	}
	if parts&TopicSettings != 0 {
		for _, topic := range topics {
			queries = append(queries, adminapi.ConfigQuery{Subject: adminapi.Topic(topic), Names: []string{kafka.MinISRKey, adminapi.FollowerReplicas}})
		}
	}
	return queries
}

// setSettings adds the results of [settingsQueries] to v.
func (r Reader) setSettings(v *View, parts Part, results []adminapi.ConfigResult) (err error) {
	if parts&Demotions != 0 {
		err, results = r.setDemotions(v, results[0]), results[1:]
	}
	if err == nil && parts&TopicSettings != 0 {
		err = r.setTopicSettings(v, results)
	}
	return err
}

// setDemotions finds none if the operator's own principal is denied, because that principal cannot have recorded one either.
func (r Reader) setDemotions(v *View, result adminapi.ConfigResult) error {
	switch denied := errors.Is(result.Err, sarama.ErrClusterAuthorizationFailed); {
	case result.Err != nil && r.Restricted:
	case errors.As(result.Err, new(*adminapi.RefusedError)) && !denied:
		return result.Err
	default:
		v.Demotions, v.unknown = DemotionsOf(result.Records), v.unknown&^Demotions
	}
	return nil
}

func (r Reader) setTopicSettings(v *View, results []adminapi.ConfigResult) error {
	v.Topics, v.Partitions = maps.Clone(v.Topics), slices.Clone(v.Partitions)
	minISR := map[string]int{}
	for _, a := range results {
		if a.Err != nil && !r.Restricted {
			return a.Err
		}
		topic := v.Topics[a.Subject.Name]
		topic.ThrottledFollowers = a.Overrides()[adminapi.FollowerReplicas]
		v.Topics[a.Subject.Name] = topic
		for _, c := range a.Settings {
			if n, err := strconv.Atoi(c.Value); err == nil && c.Name == kafka.MinISRKey {
				minISR[a.Subject.Name] = n
			}
		}
	}
	v.unknown &^= TopicSettings
	for i, p := range v.Partitions {
		switch n, reported := minISR[p.Topic]; {
		case reported:
			v.Partitions[i].MinISR = r.Version.InSync(n, len(p.Replicas))
		case r.Restricted:
			v.unknown |= TopicSettings
		default:
			return fmt.Errorf("topic %s: the cluster did not report %s", p.Topic, kafka.MinISRKey)
		}
	}
	return nil
}

// Restrict prepares a new Admin for an application's principal; see [Reader.Restricted]. Its views have no quorum.
func (a *Admin) Restrict() { a.restricted = true }

// Restricted reports whether [Admin.Restrict] was called.
func (a *Admin) Restricted() bool { return a.restricted }

func (a *Admin) reader() Reader { return Reader{a.access, a.version, a.restricted} }

// tolerates reports whether err only means that a restricted principal has no permission on the cluster.
func (a *Admin) tolerates(err error) bool {
	return a.restricted && errors.Is(err, sarama.ErrClusterAuthorizationFailed)
}
