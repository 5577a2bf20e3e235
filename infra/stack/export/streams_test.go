package export_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component/topics"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/export"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/survey"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
)

func TestStreams_Validation(t *testing.T) {
	for _, c := range []struct{ name, users, want string }{
		{"distinct", "a: {streams: [shop]}, b: {streams: [shopping, shop.eu]}", "<nil>"},
		{"shared", "a: {streams: [shop, shop-eu]}, b: {streams: [shop-eu]}", "<nil>"},
		{"prefix of another", "a: {streams: [shop]}, b: {streams: [shop-eu]}", "users.b.streams[0]: user a could read and delete the internal topics of shop-eu"},
		{"pattern", `a: {streams: ["shop*"]}`, "streams[0]: invalid application.id"},
		{"empty", `a: {streams: [""]}`, "streams[0]: invalid application.id"},
		{"reserved", "a: {streams: [weir-connect]}", "are reserved"},
	} {
		_, err := parse.File(parsetest.Source("prod"), []byte(parsetest.SecuredFile+"    users: {"+c.users+"}\n"))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
}

func TestStreams_TopicsStayWithinPrefixes(t *testing.T) {
	file := parsetest.SecuredFile + "    include: [{file: a.yaml, prefixes: [shop.]}]\n"
	_, err := parse.File(parsetest.WithFiles("a.yaml", "users: {shop: {streams: [shop]}}"), []byte(file))
	if want := `"shop-*" is outside`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestStreams_WarnsOfCoveredTopics(t *testing.T) {
	c := parsetest.Offline(t, parsetest.SecuredFile+"    topics: [{name: shop-orders}, {name: shop-a-changelog}]\n    users: {a: {streams: [shop]}}\n")
	if got, want := fmt.Sprint(catalog.Warnings(c)), "read, write and delete shop-orders, like"; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func streamsCluster(applications map[string]string, topics ...string) (found export.Existing) {
	for user, id := range applications {
		for _, a := range (access.Permissions{Streams: []string{id}}).ACLs() {
			found.Rules = append(found.Rules, access.Rule{Principal: access.Principal(user), ACL: a})
		}
	}
	for _, name := range topics {
		found.Topics = append(found.Topics, kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 3})
	}
	return found
}

func TestStreams_Export(t *testing.T) {
	c := parsetest.Offline(t, parsetest.SecuredFile+"    users: {own: {streams: [declared]}}\n")
	found := streamsCluster(map[string]string{"stopped": "stopped"},
		"app-counts-changelog", "app-words-repartition", "app-input", "declared-a-changelog", "stopped-a-changelog", "price-changelog")
	found.Groups = []string{"app"}
	got, err := export.Undeclared(c, found)
	const want = `topics:
  - {name: app-input, partitions: 1, replicationFactor: 3}
  - {name: price-changelog, partitions: 1, replicationFactor: 3}
users:
  stopped: {authentication: mtls, streams: [stopped]}
`
	notes := []string{"declared price-changelog", "application app: app-counts-changelog, app-words-repartition", "application declared", "application stopped"}
	if err != nil || string(got.Text) != want || !slices.EqualFunc(got.Notes, notes, strings.Contains) {
		t.Errorf("got %s%q, %v; want %s%q", got.Text, got.Notes, err, want, notes)
	}
}

func TestStreams_Recover(t *testing.T) {
	found := streamsCluster(map[string]string{"a": "app", "b": "shop", "c": "shop-eu"}, "app-a-changelog", "orders", "running-a-repartition")
	c, _ := topics.With(parsetest.Offline(t, parsetest.SecuredFile), found.Topics)
	r := survey.Recovered{Config: users.With(c, found.Rules, nil)}
	export.Simplify(&r, []string{"running"})
	want := config.User{Authentication: access.MTLS, Streams: []string{"app"}}
	if got := r.Config.Users["a"]; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := r.Config.Users["b"]; got.Streams != nil || len(got.ACLs) == 0 {
		t.Errorf("overlapping application: got %+v, want plain ACLs", got)
	}
	if got := r.Config.Topics; len(got) != 1 || got[0].Name != "orders" {
		t.Errorf("got %+v, want only orders", got)
	}
}
