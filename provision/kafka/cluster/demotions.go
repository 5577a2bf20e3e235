package cluster

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
)

// DemotionKind is the purpose of a demotion. A broker can have one demotion of each kind.
type DemotionKind string

// The kinds of demotion.
const (
	// Maintenance lasts until an operator ends it.
	Maintenance DemotionKind = "maintenance"
	// Rebuild lasts until the broker has caught up.
	Rebuild DemotionKind = "rebuild"
)

// Demotion records that a broker must lead only partitions that no other replica can lead. Package demotion acts on it.
//
// It is stored as a cluster-wide dynamic broker setting, which Kafka accepts although it does not know the name. Kafka
// never returns the value of an unknown setting, so the name holds all fields.
type Demotion struct {
	// Broker is the broker ID.
	Broker int32 `json:"broker"`
	// Kind is "maintenance" or "rebuild".
	Kind DemotionKind `json:"kind"`
	// By is the operator who demoted the broker, as USER@HOST.
	By string `json:"by"`
	// Since is the time of the demotion, according to the operator's host.
	Since time.Time `json:"since"`
	// Reason is the operator's explanation. It can be empty.
	Reason string `json:"reason"`
}

// Setting returns the name of the dynamic setting. It has only characters that kafka-configs.sh accepts.
func (d Demotion) Setting() string {
	encode := base64.RawURLEncoding.EncodeToString
	return fmt.Sprintf("%s%d.%s.%d.%s.%s", broker.DemotionPrefix, d.Broker, d.Kind, d.Since.Unix(), encode([]byte(d.By)), encode([]byte(d.Reason)))
}

// ParseDemotions is the inverse of [Demotion.Setting]. It ignores other names, and sorts by broker and time.
func ParseDemotions(settings []string) (all []Demotion) {
	for _, name := range settings {
		fields := strings.Split(strings.TrimPrefix(name, broker.DemotionPrefix), ".")
		if len(fields) != 5 {
			continue
		}
		// An invalid field results in a different name.
		id, _ := strconv.ParseInt(fields[0], 10, 32)
		since, _ := strconv.ParseInt(fields[2], 10, 36)
		by, _ := base64.RawURLEncoding.DecodeString(fields[3])
		reason, _ := base64.RawURLEncoding.DecodeString(fields[4])
		if d := (Demotion{int32(id), DemotionKind(fields[1]), string(by), time.Unix(since, 0).UTC(), string(reason)}); d.Setting() == name {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, func(a, b Demotion) int {
		return cmp.Or(cmp.Compare(a.Broker, b.Broker), a.Since.Compare(b.Since), cmp.Compare(a.Setting(), b.Setting()))
	})
	return all
}

// Demoted reports whether a broker has a demotion of any kind.
func (v View) Demoted(id int32) bool {
	return slices.ContainsFunc(v.Demotions, func(d Demotion) bool { return d.Broker == id })
}

// Demotion returns a broker's demotion of the given kind, if it has one.
func (v View) Demotion(id int32, kind DemotionKind) (d Demotion, found bool) {
	for _, d := range v.Demotions {
		if d.Broker == id && d.Kind == kind {
			return d, true
		}
	}
	return d, false
}

// SplitDemoted separates the brokers that may lead from the demoted ones. Both results are new slices in the given order.
func (v View) SplitDemoted(brokers []int32) (others, demoted []int32) {
	for _, id := range brokers {
		if v.Demoted(id) {
			demoted = append(demoted, id)
		} else {
			others = append(others, id)
		}
	}
	return others, demoted
}

// ReadDemotions returns the demotions that a broker knows of, for a view that does not come from an [Admin].
func ReadDemotions(b *sarama.Broker) ([]Demotion, error) {
	results, err := broker.Settings(b, broker.ConfigQuery{Subject: broker.AllBrokers()})
	if err != nil {
		return nil, err
	}
	return ParseDemotions(results[0].Demotions), results[0].Err
}

// RecordDemotion stores a demotion. It changes no leader, and the brokers learn of it asynchronously.
func (a *Admin) RecordDemotion(ctx context.Context, d Demotion) error {
	return a.alterDefaults(ctx, fmt.Sprintf("recording the demotion of broker %d", d.Broker), broker.Change{Set: map[string]string{d.Setting(): "true"}})
}

// DeleteDemotion is the inverse of [Admin.RecordDemotion].
func (a *Admin) DeleteDemotion(ctx context.Context, d Demotion) error {
	return a.alterDefaults(ctx, fmt.Sprintf("deleting the demotion of broker %d", d.Broker), broker.Change{Unset: []string{d.Setting()}})
}

func (a *Admin) alterDefaults(ctx context.Context, what string, c broker.Change) error {
	return a.change(ctx, what, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return broker.AlterViaAnyBroker(client, broker.AllBrokers(), c)
	})
}
