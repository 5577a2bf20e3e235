package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"weir/provision/remote"
)

// inApplication runs a Pulumi command in the program's second stack, which declares topics with one replica and the given inputs.
func (s *programStack) inApplication(t *testing.T, code int, line string, topics ...section) string {
	t.Helper()
	resources := section{}
	for _, topic := range topics {
		topic["replicationFactor"], resources[topic["name"].(string)] = 1, topic
	}
	text, err := json.Marshal(resources)
	if err != nil {
		t.Fatal(err)
	}
	s.save(t, "topics.json", string(text))
	return s.run(t, code, line+" --stack application")
}

// initApplication gives the second stack the credentials of the user shop.
func (s *programStack) initApplication(t *testing.T) {
	brokers, login := s.outputLogin(t)
	s.shell(t, 0, "pulumi stack init application --no-select && pulumi config set-all --stack application "+remote.QuoteAll(
		"--plaintext", "weir:bootstrapServers="+strings.Join(brokers, ","), "--plaintext", "weir:username=shop",
		"--plaintext", "weir:saslMechanism="+login.Mechanism, "--secret", "weir:password="+login.Password))
	failure := s.inApplication(t, pulumiFailed, "pulumi preview", section{"name": "shop.new", "partitions": 1})
	wantAll(t, failure, "check that caCertificate")
	wantNone(t, failure, "ssl.")
	s.shell(t, 0, "pulumi config set-all --stack application --plaintext "+remote.Quote("weir:caCertificate="+login.Authority))
}

func testProgram_DeletesOnlyItsOwnTopics(t *testing.T) {
	const destroy = "pulumi destroy --yes --skip-preview"
	taken := section{"name": "shop.taken", "partitions": 1, "config": section{"max.message.bytes": "5000000"}}
	moved := section{"name": "shop.moved", "partitions": 1, "deleteData": true}
	s := newProgramStack(t, 1, taken, moved)
	acl := section{"allow": []string{"All"}, "topics": []string{"shop.*"}}
	s.ClientTopic, s.Cluster["users"] = "shop.own", section{"shop": section{"acls": []section{acl}}}
	wantNone(t, s.run(t, 0, pulumiUp), "already exists")
	ledgers := s.fill(t, "shop.taken", "shop.moved")
	s.initApplication(t)
	step(t, "an adopted topic is kept", func(t *testing.T) {
		for _, line := range []string{"pulumi preview", pulumiUp} {
			wantAll(t, s.inApplication(t, 0, line, section{"name": "shop.taken", "partitions": 1, "deleteData": true}),
				"topic shop.taken already exists with 300 records", "max.message.bytes", "pulumi import")
		}
		_, diagnostics, _ := strings.Cut(s.inApplication(t, 0, destroy), "Diagnostics:")
		ledgers[0].check(t)
		wantAll(t, s.run(t, 0, "bash -c "+remote.Quote(suggested(t, diagnostics, "ops topic delete")+" --yes")), "topic shop.taken deleted")
	})
	imported := section{"name": "shop.moved", "partitions": 1, "deleteData": true}
	step(t, "a topic moves to the application", func(t *testing.T) {
		s.Cluster["topics"] = []section{taken}
		wantAll(t, s.run(t, 0, "pulumi preview"), "(300 records), unless another resource in this stack", "first apply deleteData: false")
		wantAll(t, s.run(t, 0, "pulumi preview --refresh=false"), "it has 300 records")
		s.run(t, 0, "pulumi config set weir:username other") // as after an edit of a stack file, another process refreshes
		wantAll(t, s.run(t, 0, "pulumi preview"), "(300 records), unless another resource in this stack")
		moved["deleteData"] = false
		for _, s.Cluster["topics"] = range [][]section{{taken, moved}, {taken}} {
			s.run(t, 0, pulumiUp)
		}
		s.inApplication(t, 0, "pulumi import weir:index:Topic shop.moved shop.moved --yes --skip-preview --generate-code=false")
		wantNone(t, s.inApplication(t, 0, pulumiUp, imported), "already exists")
		wantNone(t, s.inApplication(t, 0, pulumiUp+" --replace '**::shop.moved'", imported), "already exists")
		s.inApplication(t, 0, "pulumi config set weir:securityProtocol SASL_SSL")
		wantNone(t, s.inApplication(t, 0, pulumiUp+" --replace '**::shop.moved'", imported), "already exists")
		ledgers[1].check(t)
	})
	step(t, "more partitions move keys", func(t *testing.T) {
		wantAll(t, s.inApplication(t, 0, "pulumi preview", section{"name": "shop.moved", "partitions": 3}), "which partition a key maps to", "cannot be undone")
	})
	step(t, "an unreadable topic is not unchanged", func(t *testing.T) {
		acl["topics"] = []string{"other"}
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), "missing permission")
		wantAll(t, s.inApplication(t, 0, "pulumi preview", imported), "missing permission", "1 to update")
		acl["topics"] = []string{"shop.*"}
		s.run(t, 0, "pulumi up --yes")
	})
	step(t, "a client's topic does not keep the brokers down", func(t *testing.T) {
		on(t, s.machine(1), "systemctl stop weir-kafka")
		wantAll(t, s.run(t, 0, "pulumi up --yes"), "topic shop.own was not compared")
		ledgers[1].check(t)
	})
	step(t, "a phase without its source says so", func(t *testing.T) {
		wantAll(t, s.run(t, 0, pulumiUp+" --target '**::events/rebalance'"), "this update does not include the Kafka resource")
	})
	step(t, "an imported topic is deleted", func(t *testing.T) {
		wantAll(t, s.inApplication(t, 0, destroy), "topic shop.moved is deleted with")
		wantNone(t, s.run(t, 0, "ops topic list"), "shop.moved")
	})
}
