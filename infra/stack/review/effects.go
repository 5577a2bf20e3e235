package review

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/machine/properties"
)

// difference returns a difference with the effect and the unconditional risks of its row.
func (w *walker) difference(at position, action, from, to string) Difference {
	row := w.rows[at.row]
	return Difference{
		Key: at.path, Action: action, From: w.shown(from), To: w.shown(to), Effect: row.How, Note: note(row.Note, action),
		Restarts: row.How == config.Rolls || row.How == config.Steps || action == changed && w.has(at, config.Restart),
		Data:     w.has(at, config.Data), Access: at.access, Unknown: row.Risks&^config.Restart == 0 && !at.access,
	}
}

// withUnknownRisks gives a difference the risks that scripts test for, and explains why.
func withUnknownRisks(d Difference) Difference {
	reason := "weir does not know that this is harmless"
	if strings.HasPrefix(d.Key, "connect.connectors[") {
		reason = "weir cannot tell which topics and servers this connector reaches; its plugin has the ACLs and secrets of all connectors"
	}
	d.Data, d.Access, d.Note = true, true, strings.TrimSuffix(reason+"; "+d.Note, "; ")
	return d
}

func (w *walker) has(at position, risk config.Risk) bool { return w.rows[at.row].Risks&risk != 0 }

// shown hides the secrets inside a value. It also undoes the parser's resolution of paths, so that a summary is the same
// in every checkout.
func (w *walker) shown(text string) string {
	if len(w.root) > 1 {
		text = strings.ReplaceAll(text, w.root+"/", "")
	}
	return properties.MaskEmbedded(text, config.Redacted)
}

func (w *walker) scalar(at position, was, now reflect.Value) {
	from, to := plain(was), plain(now)
	if at.row != "SSH.user" && at.row != "SSH.port" { // ssh.config takes precedence over these defaults
		from, to = cmp.Or(from, w.defaults[at.row]), cmp.Or(to, w.defaults[at.row])
	}
	if lists := was.Kind() == reflect.Slice && was.Len()+now.Len() > 0; from == to && !lists { // [a, b] and ["a, b"] have the same text
		return
	}
	d := w.difference(at, changed, from, to)
	d.Data = d.Data || w.has(at, config.DataIfReduced) && reduced(was, now) || w.has(at, config.DataIfEnabled) && to == "true"
	switch at.row {
	case "Topic.partitions":
		if d.Note = "new records of a key can go to another partition, and the count cannot be lowered again"; reduced(was, now) {
			d.Effect, d.Note = config.Refused, w.rows[at.row].Note
		} else if err := internaltopic.CheckGrowth(at.entry, int32(was.Int()), int32(now.Int())); err != nil {
			d.Effect, d.Note = config.Refused, err.Error()
		}
	case "Kafka.brokers", "Kafka.controllers", "ZooKeeper.members":
		d.Effect, d.Restarts, d.Data, d.Note = config.Refused, false, false, "a node's id cannot change; declare the ids explicitly"
	case "Kafka.version":
		if w.machines.refusedVersion != "" {
			d.Effect, d.Note = config.Refused, w.machines.refusedVersion
		}
	}
	w.found = append(w.found, d)
}

// reduced reports whether a number is lowered or a list loses an entry. An unset number has an unknown default.
func reduced(was, now reflect.Value) bool {
	if was.CanInt() {
		return was.Int() == 0 || now.Int() < was.Int()
	}
	old, isList := was.Interface().([]string)
	current, _ := now.Interface().([]string)
	return !isList || len(old) == 0 || slices.ContainsFunc(old, func(item string) bool { return !slices.Contains(current, item) })
}

func (w *walker) addition(at position, now reflect.Value) {
	d := w.difference(at, added, "", format(now))
	w.addNestedRisks(&d, now)
	switch entry := now.Interface().(type) {
	case config.Topic:
		if w.endangersExisting(entry) {
			d.Data, d.Note = true, "if the cluster already has this topic, these settings can cause the loss of its records"
		}
	case config.Override: // it only changes keys of existing brokers
	default: // any other section adds a machine, a program or a principal
		d.Access = d.Access || now.Kind() == reflect.Struct
	}
	w.found = append(w.found, d)
}

// safeReplicas is the default replication factor of a cluster with enough brokers.
const safeReplicas = 3

// endangersExisting reports whether a new declaration has a value that an update would apply to an existing topic at the risk of
// its records. An update refuses an expiry that results from omitted settings.
func (w *walker) endangersExisting(t config.Topic) bool {
	for name := range t.Config {
		if _, deletes := configdef.DeletionOf(name); configdef.AffectsData(name) && !(w.guardsExpiry && deletes) {
			return true
		}
	}
	return t.DeleteData || int(t.ReplicationFactor) < w.replicas
}

func (w *walker) removal(at position, was reflect.Value) {
	d := w.difference(at, removed, format(was), "")
	d.Data = d.Data || w.has(at, config.DataIfReduced)
	w.addNestedRisks(&d, was)
	switch old := was.Interface().(type) {
	case config.Topic:
		if d.Note = "the topic and its records are kept, unless the last `ops up` applied deleteData"; old.DeleteData {
			d.Note = "deleteData is set, so the topic and all its records are deleted; an adopted topic is deleted only with --yes-delete-data"
		}
	case config.Machine:
		if old.Container {
			d.Note = "the container is deleted with all its data; " + d.Note
		}
	case config.Security:
		d.Note = "anyone who can reach a broker can then read and write everything; the change takes three rolling restarts"
	}
	w.found = append(w.found, d)
}

func (w *walker) reordering(at position, from, to []string, list reflect.Value) {
	d := w.difference(at, changed, strings.Join(from, "; "), strings.Join(to, "; "))
	d.Note = "the order changes, which can affect defaults and precedence"
	for _, item := range list.Seq2() {
		w.addNestedRisks(&d, item)
	}
	w.found = append(w.found, d)
}

// addNestedRisks adds the risks of the keys inside an entry. Only an override's keys concern existing data, and only they
// are replaced by other values when the entry is removed.
func (w *walker) addNestedRisks(d *Difference, entry reflect.Value) {
	if entry.Kind() != reflect.Struct {
		return
	}
	nested := *w
	nested.found = nil
	nested.section(position{access: d.Access}, entry, reflect.Zero(entry.Type()))
	override := entry.Type() == reflect.TypeFor[config.Override]()
	for _, n := range nested.found {
		d.Data, d.Access = d.Data || n.Data && override, d.Access || n.Access
		d.Unknown = d.Unknown || n.Unknown && (override || d.Action != removed)
	}
}

// securitySetting matches the settings of TLS and SASL, also with a listener or client prefix.
var securitySetting = regexp.MustCompile(`(^|\.)(ssl|sasl|security)\.`)

// kafkaScopes lists the keys that hold Kafka's own settings, some of which weir interprets.
var kafkaScopes = map[string]configdef.Scope{
	"Topic.config": configdef.Topic, "Kafka.config": configdef.Broker, "Kafka.controllerConfig": configdef.Broker, "Override.config": configdef.Broker,
}

func (w *walker) settings(at position, was, now config.Settings) {
	for _, name := range unionOfKeys(was, now) {
		from, had := was[name]
		to, has := now[name]
		if from == to && had == has {
			continue
		}
		d := w.difference(at, changed, settingText(name, from, had), settingText(name, to, has))
		d.Key += "." + name
		d.Access = d.Access || configdef.AffectsAccess(name) || securitySetting.MatchString(name)
		if scope, ok := kafkaScopes[at.row]; ok && w.kafka.Defines(scope, name) {
			d.Unknown = !d.Access && !configdef.AffectsData(name) && !configdef.IsTuning(name)
		}
		if component, _, _ := strings.Cut(at.path, "."); d.Effect == config.Rolls && w.machines.keepsRunning(component) {
			d.Effect, d.Restarts, d.Note = config.Live, false, "needs no restart"
		}
		if configdef.AffectsData(name) && !configdef.KeepsMore(name, from, to, at.row == "Kafka.config") {
			if d.Data = true; !had || !has {
				d.Note = strings.TrimSuffix("while it is unset, a default applies that may keep more or less data; "+d.Note, "; ")
			}
		}
		w.found = append(w.found, d)
	}
}

var (
	// pageLink matches a link from the reference to a page of the manual.
	pageLink = regexp.MustCompile(`\[([^\]]+)\]\(\.\./([^)]+)\)`)
	// aboutRemoval matches a note that applies only to a removal.
	aboutRemoval = regexp.MustCompile(`^(removing|an? \w+ is removed) `)
)

// note adapts a note of the reference to one difference.
func note(text, action string) string {
	text = strings.TrimPrefix(strings.TrimPrefix(text, "see the individual keys below"), "; ")
	if action == added && aboutRemoval.MatchString(text) {
		return ""
	}
	return pageLink.ReplaceAllString(text, "$1 (docs/$2)")
}
