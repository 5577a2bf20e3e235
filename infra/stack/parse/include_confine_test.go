package parse_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestInclude_Confined(t *testing.T) {
	const (
		valid      = "<nil>"
		outside    = " is outside this file's prefixes"
		notAllowed = ": is not allowed in a confined file"
	)
	user := func(keys string) string { return "users: {shop: {" + keys + "}}" }
	connector := func(keys string) string { return "connectors: [{name: shop-c, class: a.B, " + keys + "}]" }
	setting := func(pair string) string { return connector("config: {" + pair + "}") }
	debezium := func(prefix string) string {
		return "connectors: [{name: shop, class: io.debezium.connector.mysql.MySqlConnector, config: {topic.prefix: " + prefix + "}}]"
	}
	cluster := strings.Replace(parsetest.SecuredFile, "security: {}", `security: {oauth: {issuer: i, audience: a, jwksUrl: "https://idp.example/keys"}}`, 1) + "    connect: {}\n"
	for _, c := range []struct{ name, text, want string }{
		{"own topics", "topics: [{name: shop}, {name: shop.orders}, {name: shop-old}]", valid},
		{"topic", "topics:\n  - name: shop.orders\n  - name: bank.cards\n", `a.yaml: line 3: topics[1].name: "bank.cards"` + outside},
		{"longer name", "topics: [{name: shopping}]", `"shopping"` + outside},

		{"encoded path", setting(`url: "file:///%65tc%252Fweir/x?100%"`), notAllowed},

		{"own permissions", user(`read: ["shop.*"], write: [shop.a], groups: [shop], acls: [{allow: [All], transactionalIds: ["shop-*"]}]`), valid},
		{"own applications", user("streams: [shop, shop.counts]"), valid},
		{"application", user("streams: [bank]"), `streams: "bank"` + outside},
		{"denial", user(`acls: [{deny: [All], topics: ["*"], cluster: true}]`), valid},
		{"user", "users: {bank.app: {}}", `users["bank.app"]: "bank.app"` + outside},
		{"subject", user("authentication: oauth, subject: bank"), `subject: "bank"` + outside},
		{"read", user("read: [bank.cards]"), `read: "bank.cards"` + outside},
		{"wildcard", user(`write: ["*"]`), `write: "*"` + outside},
		{"shorter prefix", user(`groups: ["shop*"]`), `groups: "shop*"` + outside},
		{"ACL for a topic", user("acls: [{allow: [Delete], topics: [bank.cards]}]"), `acls[0].topics: "bank.cards"` + outside},
		{"ACL for a group", user("acls: [{allow: [Read], deny: [Delete], groups: [bank]}]"), `acls[0].groups: "bank"` + outside},
		{"ACL for a transactional ID", user("acls: [{allow: [Write], transactionalIds: [bank]}]"), `transactionalIds: "bank"` + outside},
		{"ACL for the cluster", user("acls: [{allow: [Alter], cluster: true}]"), "acls[0].cluster" + notAllowed},

		{"own sink", connector(`config: {topics: "shop.a, shop.b", errors.deadletterqueue.topic.name: shop.dead, table: "${topic}"}, secrets: {pw: shop-db}`), valid},
		{"own pattern", setting(`topics.regex: 'shop\.(a|b).*|shop-.+'`), valid},
		{"own Debezium prefix", debezium("shop"), valid},
		{"connector", "connectors: [{name: bank, class: a.B}]", `connectors[0].name: "bank"` + outside},
		{"secret", connector("secrets: {pw: bank-db}"), `secrets["pw"]: "bank-db"` + outside},
		{"connector's read", connector(`read: ["*"]`), `read: "*"` + outside},
		{"connector's write", connector("write: [bank.cards]"), `write: "bank.cards"` + outside},
		{"second topic of a sink", setting(`topics: "shop.a,bank.cards"`), `config["topics"]: "bank.cards"` + outside},
		{"unescaped period", setting("topics.regex: shop.*"), `"shop*"` + outside},
		{"alternative", setting(`topics.regex: 'shop\..*|bank.*'`), `"bank*"` + outside},
		{"optional prefix", setting(`topics.regex: '(shop\.)?cards'`), `"cards"` + outside},
		{"pattern without a prefix", setting(`topics.regex: '.*'`), `"*"` + outside},
		{"pattern that only Java accepts", setting(`topics.regex: 'shop\.(?!a).*'`), `"*"` + outside},
		{"pattern that Java reads differently", setting(`topics.regex: 'shop\.[[a](]|bank.*|[[a])]'`), `config["topics.regex"]` + notAllowed},
		{"dead letters", setting("topics: shop.a, errors.deadletterqueue.topic.name: bank.cards"), `"bank.cards"` + outside},
		{"source's topic", setting("kafka.topic: bank.cards"), `"bank.cards"` + outside},
		{"template", setting(`topic: "${table}"`), `"${table}"` + outside},
		{"source's prefix", setting("topic.prefix: shop"), `"shop*"` + outside},
		{"Debezium prefix", debezium("bank"), `"bank.*"` + outside},
		{"schema history", setting("schema.history.internal.kafka.topic: bank.cards"), `"bank.cards"` + outside},
		{"offsets topic", setting("offsets.storage.topic: bank.cards"), `"bank.cards"` + outside},
		{"group override", setting(`topics: shop.a, consumer.override.group.id: ",shop"`), `",shop"` + outside},
		{"transactional ID override", setting("producer.override.transactional.id: bank"), `"bank"` + outside},
		{"topics in a secret", connector("secrets: {topics: shop-list}"), `secrets["topics"]` + notAllowed},
		{"variable", setting(`pw: "${vault:bank:password}"`), `config["pw"]` + notAllowed},
		{"workers' file", setting("file: /etc/weir/connect/client.properties"), `config["file"]` + notAllowed},
		{"MirrorMaker", "connectors: [{name: shop, class: MirrorSource}]", "connectors[0].class" + notAllowed},
	} {
		t.Run(c.name, func(t *testing.T) {
			src := parsetest.WithFiles("a.yaml", c.text)
			file := cluster + "    topics: [{name: other}]\n    include: [{file: ./a.yaml, prefixes: [shop., shop-]}]\n"
			if _, err := parse.File(src, []byte(file)); !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if _, err := parse.File(src, []byte(cluster+"    include: [a.yaml]\n")); err != nil {
				t.Errorf("without prefixes: %v", err)
			}
			src.Cluster = []byte(strings.SplitN(file, "\n", 3)[2])
			if _, err := parse.Cluster(src); !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("in a Pulumi program: got %v, want %s", err, c.want)
			}
		})
	}
}

func TestInclude_Prefixes(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{"shop.", "shopping.", "<nil>"},
		{"shop., shop-", "shop-, shop.", "<nil>"},
		{"shop., shop-", "shop.", "<nil>"},
		{"shop.", "shop., shop-", "<nil>"},
		{"shop., shop-", "shop., shop-eu.", "overlaps the prefix shop-"},
		{"shop., shop", "shop.", "overlaps the prefix shop "},
		{"shop", "shopping.", "line 6: include[1]: the prefix shopping. overlaps the prefix shop of a.yaml"},
		{"shop.eu.", "shop.", "overlaps the prefix shop.eu."},
		{"shop.", "shop-", "overlaps the prefix shop."},
		{"shop., shop.eu.", "shop.eu.", "overlaps the prefix shop."},
		{"shop.eu.", "shop., shop.eu.", "overlaps the prefix shop.eu."},
		{`""`, "b", `invalid prefix ""`},
		{`"shop.*"`, "b", `invalid prefix "shop.*"`},
		{"__", "b", `invalid prefix "__"`},
		{"we", "b", "overlaps weir-"},
		{"connect-shop", "b", "overlaps connect-"},
	} {
		file := fmt.Sprintf("%s    include: [{file: a.yaml, prefixes: [%s]}, {file: b.yaml, prefixes: [%s]}]\n", parsetest.SecuredFile, c.a, c.b)
		_, err := parse.File(parsetest.WithFiles("a.yaml", "topics: []", "b.yaml", "topics: []"), []byte(file))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("[%s] and [%s]: got %v, want %s", c.a, c.b, err, c.want)
		}
	}
}
