package connector

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"weir/provision/connect/rest"
	"weir/provision/problem"
)

// Conflict is something that two Debezium connectors share, although each needs its own. Debezium's validation sees
// only one connector. A conflict holds no values of settings, which may be secrets.
type Conflict struct {
	// First and Second are the connectors' names, and Key is the setting that must differ.
	First, Second, Key string
	// LosesData is true if the connectors miss changes. Otherwise, they can run, but not reliably.
	LosesData bool

	shared, effect string
}

func (c Conflict) Error() string {
	return fmt.Sprintf("connectors %s and %s use the same %s, so %s", rest.Summarize(c.First), rest.Summarize(c.Second), c.shared, c.effect)
}

// Advice returns the next step.
func (c Conflict) Advice() string {
	return fmt.Sprintf("give each connector its own %s (docs/connect.md#several-debezium-connectors)", c.Key)
}

// ConflictsWith returns the conflicts with other connectors. It skips any connector with the same name.
func (d Definition) ConflictsWith(others []Definition) (all []Conflict) {
	for _, other := range others {
		a, b := debeziumOf(other), debeziumOf(d)
		if other.Name == d.Name || a.database == "" || b.database == "" {
			continue
		}
		for _, rule := range []struct {
			applies bool
			Conflict
		}{
			{a.sameSlot(b) && a.sameServer(b), Conflict{Key: slotKey, LosesData: true, shared: "replication slot on one server", effect: "both would lose changes"}},
			{a.replacesPublication(b) || b.replacesPublication(a), Conflict{Key: publicationKey, LosesData: true, shared: "filtered publication", effect: "one would remove the other's tables from it"}},
			{a.same(b, serverIDKey, "") && a.sameServer(b), Conflict{Key: serverIDKey, LosesData: true, shared: "server ID on one server", effect: "each would disconnect the other"}},
			{a.same(b, prefixKey, "") && !a.taggedApart(b), Conflict{Key: prefixKey, shared: "topic prefix", effect: "their metrics collide and one's outage can go unnoticed"}},
			{a.same(b, historyKey, "") && a.get(historyBrokersKey, "") == b.get(historyBrokersKey, ""), Conflict{Key: historyKey, shared: "schema history topic", effect: "one may recover the other's schemas"}},
		} {
			if rule.applies {
				rule.First, rule.Second = other.Name, d.Name
				all = append(all, rule.Conflict)
			}
		}
	}
	return all
}

// validateConflicts rejects the conflicts within the set that lose data. Two settings that name the same secret are equal.
func (s Set) validateConflicts(p *problem.List) {
	names := map[string]string{}
	for _, name := range s.SecretNames() {
		names[name] = "${" + name + "}"
	}
	all := Set{Connectors: s.Connectors}.Definitions(names, nil)
	for i, d := range all {
		for _, c := range d.ConflictsWith(all[:i]) {
			if c.LosesData {
				p.Add(fmt.Sprintf("connectors[%d].config[%q]", i, c.Key), "%v; %s", c, c.Advice())
			}
		}
	}
}

const (
	slotKey           = "slot.name"
	publicationKey    = "publication.name"
	serverIDKey       = "database.server.id"
	prefixKey         = "topic.prefix"
	historyKey        = "schema.history.internal.kafka.topic"
	historyBrokersKey = "schema.history.internal.kafka.bootstrap.servers"

	defaultSlot = "debezium"
	postgres    = "Postgres"
)

// debeziumClass matches a source connector of Debezium, and captures its database. Connect also accepts a class's
// simple name, with or without its suffix.
var debeziumClass = regexp.MustCompile(`^(?:(?:[\w.]+\.)?(Postgres|MySql|MariaDb|MongoDb|SqlServer|Oracle|Db2)(?:Connector)?|io\.debezium\.connector\.[\w.]+\.(\w+)Connector)$`)

// debezium is the complete configuration of a connector. database is empty unless it is a source connector of Debezium.
type debezium struct {
	database string
	config   map[string]string
}

func debeziumOf(d Definition) debezium {
	c := debezium{config: d.Inline()}
	if match := debeziumClass.FindStringSubmatch(d.Plain[rest.ClassKey]); match != nil && !IsSink(c.config) {
		c.database = match[1] + match[2]
	}
	return c
}

func (c debezium) get(key, fallback string) string {
	return cmp.Or(strings.TrimSpace(c.config[key]), fallback)
}

// same reports whether both connectors have the same value for a setting, and that value is not empty.
func (c debezium) same(other debezium, key, fallback string) bool {
	return c.get(key, fallback) != "" && c.get(key, fallback) == other.get(key, fallback)
}

// sameSlot compares only the names. The slots of all databases on a server share one namespace.
func (c debezium) sameSlot(other debezium) bool {
	return c.database == postgres && other.database == postgres && c.same(other, slotKey, defaultSlot)
}

// replacesPublication reports whether c sets the tables of the other connector's publication to its own when it starts.
func (c debezium) replacesPublication(other debezium) bool {
	return strings.EqualFold(c.get("publication.autocreate.mode", ""), "filtered") && c.publishes() && other.publishes() && c.sameServer(other) &&
		c.same(other, "database.dbname", "") && c.same(other, publicationKey, "dbz_publication") && !c.sameTables(other)
}

func (c debezium) publishes() bool {
	return c.database == postgres && strings.EqualFold(c.get("plugin.name", ""), "pgoutput")
}

func (c debezium) sameTables(other debezium) bool {
	return !slices.ContainsFunc([]string{"table.include.list", "table.exclude.list", "schema.include.list", "schema.exclude.list"}, func(key string) bool {
		return c.get(key, "") != other.get(key, "")
	})
}

// taggedApart reports whether a custom tag has different values in the names of the connectors' MBeans.
func (c debezium) taggedApart(other debezium) bool {
	ours, theirs := c.tags(), other.tags()
	return slices.ContainsFunc(slices.Collect(maps.Keys(ours)), func(key string) bool { return theirs[key] != "" && theirs[key] != ours[key] })
}

func (c debezium) tags() map[string]string {
	tags := map[string]string{}
	for _, tag := range list(c.config["custom.metric.tags"]) {
		key, value, _ := strings.Cut(tag, "=")
		tags[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return tags
}

// sameServer does not resolve names, because a proxy can route several names at one address to different servers.
func (c debezium) sameServer(other debezium) bool {
	return slices.ContainsFunc(c.servers(), func(server string) bool { return slices.Contains(other.servers(), server) })
}

// servers returns the connector's servers as normalized host:port. Debezium puts "hostname:port" in a JDBC URL, so the
// host name can be a list. database.port then applies only to the last entry.
func (c debezium) servers() (all []string) {
	standard := map[string]string{postgres: "5432", "MySql": "3306", "MariaDb": "3306"}[c.database]
	hosts := list(c.config["database.hostname"])
	for i, entry := range hosts {
		host, port, err := net.SplitHostPort(entry)
		if err != nil {
			if host, port = strings.Trim(entry, "[]"), standard; i == len(hosts)-1 {
				port = c.get("database.port", standard)
			}
		}
		if ip, err := netip.ParseAddr(host); err == nil {
			host = ip.Unmap().String()
		}
		all = append(all, net.JoinHostPort(strings.ToLower(strings.TrimSuffix(host, ".")), strings.TrimLeft(port, "0")))
	}
	return all
}

// SlotWarning returns a warning about the replication slot that a connector leaves in PostgreSQL when it is deleted
// or changed. It returns "" if the connector has no slot, or if one of the remaining connectors uses that slot.
func (d Definition) SlotWarning(remaining []Definition) string {
	c := debeziumOf(d)
	if c.database != postgres || strings.EqualFold(c.get("slot.drop.on.stop", ""), "true") {
		return ""
	}
	slot := rest.Summarize(c.get(slotKey, defaultSlot))
	if _, hidden := d.Secret[slotKey]; hidden {
		slot = rest.Redacted
	}
	left := fmt.Sprintf("connector %s leaves the replication slot %s in PostgreSQL, which retains its write-ahead log until the disk is full", d.Name, slot)
	namesakes := slices.DeleteFunc(slices.Clone(remaining), func(other Definition) bool { return !c.sameSlot(debeziumOf(other)) })
	switch {
	case slices.ContainsFunc(namesakes, func(other Definition) bool { return c.sameServer(debeziumOf(other)) }):
		return ""
	case len(namesakes) > 0: // two addresses can lead to one server
		return fmt.Sprintf("%s; keep the slot if connector %s, which uses that slot name at another address, reaches the same server", left, rest.Summarize(namesakes[0].Name))
	}
	return fmt.Sprintf("%s; if no connector will use the slot again, run select pg_drop_replication_slot('%s') in that database", left, slot)
}
