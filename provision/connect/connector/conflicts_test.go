package connector

import (
	"strings"
	"testing"

	"weir/provision/connect/rest"
)

// define returns a PostgreSQL connector on the server db with its own topic prefix. settings holds key=value pairs.
func define(name, settings string) Definition {
	d := Definition{Name: name, Plain: map[string]string{
		rest.ClassKey: "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput", "database.hostname": "db", "database.dbname": "shop",
		"topic.prefix": name, "table.include.list": name,
	}}
	for _, setting := range strings.Fields(settings) {
		key, value, _ := strings.Cut(setting, "=")
		d.Plain[key] = value
	}
	return d
}

func TestConflictsWith(t *testing.T) {
	const mysql, filtered = "connector.class=io.debezium.connector.mysql.MySqlConnector ", "slot.name=b publication.autocreate.mode=filtered "
	for name, c := range map[string]struct{ a, b, want string }{
		"default slot":              {"", "", slotKey},
		"default spelled out":       {"", "slot.name=debezium database.port=5432", slotKey},
		"host in another case":      {"", "database.hostname=DB.", slotKey},
		"another database":          {"", "database.dbname=other", slotKey},
		"IPv6 in another form":      {"database.hostname=[fd00::1]", "database.hostname=FD00:0::1", slotKey},
		"list of hosts":             {"", "database.hostname=db:5432,standby database.port=5433", slotKey},
		"class alias":               {"", "connector.class=Postgres", slotKey},
		"own slot":                  {"", "slot.name=b", ""},
		"another port":              {"", "database.port=5433", ""},
		"another host":              {"", "database.hostname=db2", ""},
		"not Debezium":              {"", "connector.class=a.JdbcSourceConnector topic.prefix=a", ""},
		"filtered publication":      {"", filtered, publicationKey},
		"own publication":           {"", filtered + "publication.name=b", ""},
		"publication of another db": {"", filtered + "database.dbname=other", ""},
		"same tables":               {"", filtered + "table.include.list=a", ""},
		"server ID":                 {mysql + "database.server.id=7", "connector.class=MariaDbConnector database.server.id=7 database.port=3306", serverIDKey},
		"own server ID":             {mysql + "database.server.id=7", mysql + "database.server.id=8", ""},
		"server ID on another host": {mysql + "database.server.id=7", mysql + "database.server.id=7 database.hostname=db2", ""},
		"prefix":                    {"", mysql + "topic.prefix=a", prefixKey},
		"prefix with one tag":       {"", "slot.name=b topic.prefix=a custom.metric.tags=shard=2", prefixKey},
		"prefix with distinct tags": {"custom.metric.tags=shard=1", "slot.name=b topic.prefix=a custom.metric.tags=shard=2", ""},
		"schema history":            {mysql + historyKey + "=h", mysql + historyKey + "=h", historyKey},
	} {
		a, b := define("a", c.a), define("b", c.b)
		for _, found := range [][]Conflict{a.ConflictsWith([]Definition{a, b}), b.ConflictsWith([]Definition{a, b})} {
			var keys []string
			for _, conflict := range found {
				keys = append(keys, conflict.Key)
			}
			if got := strings.Join(keys, " "); got != c.want {
				t.Errorf("%s: got conflicts in %q, want %q", name, got, c.want)
			}
		}
	}
}

func TestValidate_RejectsSharedSlot(t *testing.T) {
	one := func(name, host string) Connector {
		return Connector{Name: name, Class: "PostgresConnector", Secrets: map[string]string{"database.hostname": host}}
	}
	const want = `connectors[2].config["slot.name"]: connectors a and c use the same replication slot`
	if p := (Set{Connectors: []Connector{one("a", "x"), one("b", "y"), one("c", "x")}}).Validate(); len(p) != 1 || !strings.Contains(p.Err().Error(), want) {
		t.Errorf("got %v, want %s", p.Err(), want)
	}
}

func TestSlotWarning(t *testing.T) {
	const drop = "pg_drop_replication_slot('debezium')"
	for name, c := range map[string]struct{ removed, remaining, want string }{
		"unused":              {"", "slot.name=b", drop},
		"dropped by Debezium": {"slot.drop.on.stop=true", "slot.name=b", ""},
		"in use":              {"", "database.hostname=DB", ""},
		"possibly in use":     {"", "database.hostname=10.0.0.20", "keep the slot if connector b"},
	} {
		got := define("a", c.removed).SlotWarning([]Definition{define("b", c.remaining)})
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || strings.Contains(got, drop) != (c.want == drop) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
