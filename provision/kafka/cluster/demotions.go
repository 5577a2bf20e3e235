package cluster

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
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
// It is stored as a cluster-wide dynamic broker setting. The value holds Drained, and the name all other fields.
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
	// Drained is true if the broker has been empty during its maintenance. It then receives no replicas.
	Drained bool `json:"drained,omitempty"`
}

// The values of a record.
const (
	notDrainedValue = "0"
	drainedValue    = "1"
)

// Setting returns the name of the dynamic setting. It has only characters that kafka-configs.sh accepts.
func (d Demotion) Setting() string {
	return fmt.Sprintf("%s%d-%s-%d-%s%s", adminapi.DemotionPrefix, d.Broker, d.Kind, d.Since.Unix(), encodeText(d.By+"\n"+d.Reason), adminapi.RecordSuffix)
}

// legacySetting returns the name that earlier versions used.
func (d Demotion) legacySetting() string {
	return fmt.Sprintf("%s%d.%s.%d.%s.%s", adminapi.LegacyDemotionPrefix, d.Broker, d.Kind, d.Since.Unix(), encodeText(d.By), encodeText(d.Reason))
}

func encodeText(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }

func decodeText(encoded string) string {
	text, _ := base64.RawURLEncoding.DecodeString(encoded)
	return string(text)
}

// parseDemotion reads the name of a record in either format.
func parseDemotion(name string) (d Demotion, valid bool) {
	fields := strings.SplitN(strings.TrimSuffix(strings.TrimPrefix(name, adminapi.DemotionPrefix), adminapi.RecordSuffix), "-", 4)
	if legacy := strings.Split(strings.TrimPrefix(name, adminapi.LegacyDemotionPrefix), "."); strings.HasPrefix(name, adminapi.LegacyDemotionPrefix) && len(legacy) == 5 {
		fields, d.By, d.Reason = legacy, decodeText(legacy[3]), decodeText(legacy[4])
	} else if len(fields) == 4 {
		d.By, d.Reason, _ = strings.Cut(decodeText(fields[3]), "\n")
	} else {
		return d, false
	}
	// An invalid field results in a different name.
	id, _ := strconv.ParseInt(fields[0], 10, 32)
	since, _ := strconv.ParseInt(fields[2], 10, 36)
	d.Broker, d.Kind, d.Since = int32(id), DemotionKind(fields[1]), time.Unix(since, 0).UTC()
	return d, name == d.Setting() || name == d.legacySetting()
}

// ParseDemotions is the inverse of [Demotion.Setting]. It ignores other names, and sorts by broker and time.
func ParseDemotions(settings []string) (all []Demotion) {
	for _, name := range settings {
		if d, valid := parseDemotion(name); valid {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, func(a, b Demotion) int {
		return cmp.Or(cmp.Compare(a.Broker, b.Broker), a.Since.Compare(b.Since), cmp.Compare(a.Setting(), b.Setting()))
	})
	return all
}

// DemotionsOf is like [ParseDemotions] for the cluster-wide [adminapi.ConfigResult.Records], and also reads their values.
func DemotionsOf(records map[string]string) []Demotion {
	all := ParseDemotions(slices.Collect(maps.Keys(records)))
	for i, d := range all {
		all[i].Drained = records[d.Setting()] == drainedValue
	}
	return all
}

// InMaintenance reports whether an operator has demoted a broker. Like [View.Demoted], it is true if that is unknown.
func (v View) InMaintenance(id int32) bool {
	_, is := v.Demotion(id, Maintenance)
	return is || !v.Knows(Demotions)
}

// Drained reports whether a broker is in maintenance and has been drained. Like [View.Demoted], it is true if that is unknown.
func (v View) Drained(id int32) bool {
	d, _ := v.Demotion(id, Maintenance)
	return d.Drained || !v.Knows(Demotions)
}

// Demoted reports whether a broker has a demotion of any kind. If the demotions are unknown, it is true for every broker, so
// that a caller that does not check [View.Knows] gives no leadership to a demoted one.
func (v View) Demoted(id int32) bool {
	return !v.Knows(Demotions) || slices.ContainsFunc(v.Demotions, func(d Demotion) bool { return d.Broker == id })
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

// RecordDemotion stores a demotion. It changes no leader, and the brokers learn of it asynchronously.
func (a *Admin) RecordDemotion(ctx context.Context, d Demotion) error {
	change := adminapi.Change{Set: map[string]string{d.Setting(): notDrainedValue}}
	if d.Drained { // replaces an existing record
		change.Set[d.Setting()], change.Unset = drainedValue, []string{d.legacySetting()}
	}
	return a.alterDefaults(ctx, fmt.Sprintf("recording the demotion of broker %d", d.Broker), change)
}

// DeleteDemotion is the inverse of [Admin.RecordDemotion].
func (a *Admin) DeleteDemotion(ctx context.Context, d Demotion) error {
	return a.alterDefaults(ctx, fmt.Sprintf("deleting the demotion of broker %d", d.Broker), adminapi.Change{Unset: []string{d.Setting(), d.legacySetting()}})
}

func (a *Admin) alterDefaults(ctx context.Context, what string, c adminapi.Change) error {
	return a.change(ctx, what, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return adminapi.AlterViaAnyBroker(client, adminapi.AllBrokers(), c)
	})
}
