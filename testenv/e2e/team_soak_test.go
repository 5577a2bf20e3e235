//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
)

const (
	driftCheck = "pulumi preview --refresh --diff --expect-no-changes"
	importUser = "pulumi import --yes --skip-preview --generate-code=false --protect=false weir:index:User "
)

// createCheckout creates a topic and a user, and checks that a client has exactly the declared permissions. The topic
// prices must exist.
func (s *teamStack) createCheckout(t *testing.T) {
	s.Topics["shop.orders"] = map[string]string{"retention.ms": "604800000"}
	s.Users["checkout"] = section{
		"name": "shop-checkout", "write": []string{"shop.orders"}, "read": []string{"prices"},
		"groups": []string{"shop.*"}, "quotas": section{"producer_byte_rate": 1048576},
	}
	wantAll(t, s.run(t, 0, "pulumi up --yes"),
		"the update sets: password SCRAM-SHA-512", "Write on topic shop.orders", "quota producer_byte_rate=1048576")
	login := s.login(t, "checkout")
	wantNone(t, s.must(t, 0, "pulumi stack export"), login.Password)
	client, err := kafkatest.Connect(t, new(net.Dialer), login, s.bootstrap)
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(client.Write("shop.orders"), client.Read("prices"), client.Join("shop.a", "prices"))
	if err != nil {
		t.Errorf("got %v, want the declared permissions", err)
	}
	for request, err := range map[string]error{"read": client.Read("shop.orders"), "write": client.Write("prices")} {
		if !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Errorf("an undeclared %s: got %v, want a denial", request, err)
		}
	}
	if err := client.Join("billing", "prices"); !errors.Is(err, sarama.ErrGroupAuthorizationFailed) {
		t.Errorf("an undeclared group: got %v, want a denial", err)
	}
	s.run(t, 0, driftCheck)
}

const teamPlatform = `config:
  weir:cluster:
    machines: [{name: team-1, address: 172.30.183.11, container: true}]
    containers: {subnet: 172.30.183.0/24}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, heap: 320m, jvmOptions: "` + quickJVM + `"}
    topics: [{name: prices}]
    externalUsers: [shop-*]
    users:
      deployer:
        acls:
          - {allow: [All], topics: [shop.*]}
          - {allow: [Alter, DescribeConfigs, AlterConfigs], cluster: true}
          - {allow: [Read, DescribeConfigs], topics: [__weir_client_certificates]}
      former: {authentication: mtls}
`

func TestTeam_SharesPlatformCluster_Soak(t *testing.T) {
	p := newProject(t, stackName+"-team").withContainers(t, "team-", 1)
	p.apply(t, 0, teamPlatform)
	p.shell(t, 0, "bin/ops user credentials former && bin/ops user credentials deployer")
	p.apply(t, 0, strings.Replace(teamPlatform, "      former: {authentication: mtls}\n", "", 1))
	s := newTeamStack(t, "172.30.183.11:9096", adminapi.Login{
		User: "deployer", Mechanism: access.SCRAM512,
		Authority: p.shell(t, 0, "cat client-deployer/ca.pem").stdout,
		Password: strings.TrimSpace(
			p.shell(t, 0, "sed -n s/^sasl.password=//p client-deployer/librdkafka.conf").stdout),
	})
	step(t, "create", s.createCheckout)
	login := s.login(t, "checkout")
	t.Run("the platform stays healthy", func(t *testing.T) {
		p.mustOps(t, 0, "up", "--yes", "--no-verify")
		wantNone(t, p.mustOps(t, 0, "verify").all(), "undeclared")
		p.mustOps(t, 0, "drift")
		wantAll(t, p.mustOps(t, 0, "acl", "delete", "--yes").all(), "no undeclared ACLs")
		wantAll(t, p.mustOps(t, 0, "quota", "delete", "--yes").all(), "no undeclared quotas")
		if err := s.writeAs(t, login, "shop.orders"); err != nil {
			t.Errorf("got %v, want the user to keep its permissions", err)
		}
	})
	t.Run("doctor lists failed logins", func(t *testing.T) {
		wrong := login
		wrong.Password = "wrong"
		if s.accepts(t, wrong) {
			t.Fatal("got a successful login, want a rejection")
		}
		s.must(t, 1, "kcat -L -m 2 -b "+s.bootstrap+" -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN "+
			"-X sasl.username=a -X sasl.password=b -X ssl.ca.location="+p.dir+"/client-deployer/ca.pem")
		report := p.mustOps(t, 0, "doctor").all()
		wantAll(t, report, "172.30.183.1 failed to authenticate on port 9096", "invalid credentials",
			"Unsupported SASL mechanism PLAIN", "librdkafka")
		// Only ops verify has used the other ports. kcat can end during a handshake on this one.
		wantNone(t, report, "no problems found", "on port 9091", "on port 9094", "METADATA", "cannot parse")
	})
	t.Run("a removed user's certificate regains nothing", func(t *testing.T) {
		s.refuses(t, section{"name": "former", "read": []string{"prices"}}, "of an earlier user with that name")
	})
	t.Run("ops test copies the stack", func(t *testing.T) {
		p.mustOps(t, 0, "down", "--yes")
		copied := s.run(t, 0, "ops test --like team -- sh -c "+
			`'ops topic describe shop.orders && ops acl list shop-checkout && echo "as $KAFKA_USER"'`)
		wantAll(t, copied, "2 partitions", "604800000", "shop.*", "as shop-checkout", "undeclared topics prices")
	})
}

// foreignCluster is a broker that runs from Kafka's own files, and a stack that uses it.
type foreignCluster struct {
	*teamStack
	broker   kafkatest.SecuredBroker
	deployer adminapi.Login
}

func (c foreignCluster) check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// setPassword acts as another tool.
func (c foreignCluster) setPassword(t *testing.T, user, mechanism, password string) adminapi.Login {
	t.Helper()
	c.check(t, c.broker.Admin.SetPassword(t.Context(), user, access.Password{Mechanism: mechanism, Text: password}))
	l := adminapi.Login{User: user, Mechanism: mechanism, Password: password, Authority: c.broker.CA}
	as := c.broker.Admin.Access()
	eventually(t, "the password is valid", func() bool { return as.LogIn(t.Context(), c.broker.Passwords, l) == nil })
	return l
}

func (c foreignCluster) grant(t *testing.T, user string, p access.Permissions) {
	t.Helper()
	c.check(t, c.broker.Admin.ChangeRules(t.Context(), access.Principal(user), access.Batch{ACLs: p.ACLs()}))
}

// await waits until a user has the given ACLs, quotas and passwords.
func (c foreignCluster) await(t *testing.T, user, want string) {
	t.Helper()
	eventually(t, "user "+user+" has "+want, func() bool {
		found, err := c.broker.Admin.User(t.Context(), user)
		return err == nil && fmt.Sprint(found) == want
	})
}

func startForeignCluster(t *testing.T) foreignCluster {
	c := foreignCluster{broker: kafkatest.StartSecured(t)}
	for _, name := range []string{"prices", "hidden", "shop.audit"} {
		c.check(t, c.broker.Admin.Create(t.Context(), kafka.Topic{
			Name: name, Partitions: 3, ReplicationFactor: 1, Config: map[string]string{"segment.ms": "60000"},
		}))
	}
	c.grant(t, "deployer", access.Permissions{Read: []string{"prices"}, Rules: []access.Rules{
		{Allow: []string{"All"}, Topics: []string{"shop.*"}},
		{Allow: []string{"Alter", "DescribeConfigs", "AlterConfigs"}, Cluster: true},
	}})
	c.deployer = c.setPassword(t, "deployer", access.SCRAM512, "first")
	c.teamStack = newTeamStack(t, c.broker.Passwords, c.deployer)
	return c
}

func TestTeam_ManagesUsersInForeignCluster_Soak(t *testing.T) {
	c := startForeignCluster(t)
	step(t, "create", c.createCheckout)
	t.Run("drift and revocation", c.repairsAndRevokes)
	t.Run("rename and rotate", c.renamesAndRotates)
	t.Run("another team's user", c.sparesOtherTeams)
	t.Run("move from another provider", c.movesWithoutOutage)
	t.Run("remove", c.removesOnlyItsOwn)
}

func (c foreignCluster) repairsAndRevokes(t *testing.T) {
	write := access.Permissions{Write: []string{"shop.orders"}}.ACLs()
	c.check(t, c.broker.Admin.ChangeRules(t.Context(), "User:shop-checkout", access.Batch{Delete: true, ACLs: write}))
	c.grant(t, "shop-checkout", access.Permissions{Read: []string{"hidden"}})
	wantAll(t, c.run(t, expectedNoChanges, driftCheck), "the update sets: Write on topic shop.orders",
		"neither grants nor revokes: Read on topic hidden")
	delete(c.Users["checkout"], "groups")
	wantAll(t, c.run(t, 0, "pulumi up --yes"), "the update revokes: Read on group shop.*")
	c.await(t, "shop-checkout", "{[Read on topic hidden Read on topic prices Write on topic shop.orders] "+
		"map[producer_byte_rate:1.048576e+06] [SCRAM-SHA-512]}")
}

func (c foreignCluster) renamesAndRotates(t *testing.T) {
	first := c.login(t, "checkout")
	user := c.Users["checkout"]
	delete(c.Users, "checkout")
	c.Users["renamed"] = user
	wantAll(t, c.run(t, 0, pulumiUp), "keeps its passwords")
	user["password"] = "second"
	wantAll(t, c.run(t, 0, pulumiUp), "the old one stays valid")
	second := c.login(t, "renamed")
	c.check(t, errors.Join(c.writeAs(t, first, "shop.orders"), c.writeAs(t, second, "shop.orders")))
	user["password"] = "third"
	wantAll(t, c.run(t, pulumiFailed, "pulumi preview"), "set revokeOldPassword")
	user["revokeOldPassword"] = true
	c.run(t, 0, pulumiUp)
	second.Password = "third"
	eventually(t, "only the third password works", func() bool { return c.accepts(t, second) && !c.accepts(t, first) })
}

func (c foreignCluster) sparesOtherTeams(t *testing.T) {
	billing := c.setPassword(t, "billing", access.SCRAM512, "theirs")
	c.grant(t, "billing", access.Permissions{Write: []string{"prices"}})
	quota := access.QuotaChange{Set: map[string]float64{"producer_byte_rate": 9999}}
	c.check(t, c.broker.Admin.ChangeQuotas(t.Context(), "billing", quota))
	const theirs = "{[Write on topic prices] map[producer_byte_rate:9999] [SCRAM-SHA-512]}"
	c.await(t, "billing", theirs)
	c.refuses(t, section{"name": "billing", "password": "mine", "revokeOldPassword": true}, "did not set")
	for reason, inputs := range map[string]section{
		"did not set its quota": {"quotas": section{"producer_byte_rate": 1}},
		"would limit":           {"quotas": section{"consumer_byte_rate": 1}},
		"could lock out":        {"acls": []section{{"deny": []string{"All"}, "topics": []string{"*"}}}},
	} {
		inputs["name"] = "billing"
		inputs["passwordless"] = true
		c.refuses(t, inputs, reason)
	}
	c.Users["billing"] = section{"name": "billing", "passwordless": true, "write": []string{"prices", "shop.orders"}}
	wantAll(t, c.run(t, 0, pulumiUp), "user billing already exists")
	c.check(t, c.writeAs(t, billing, "shop.orders"))
	delete(c.Users, "billing")
	c.run(t, 0, pulumiUp)
	c.await(t, "billing", theirs)
	c.check(t, c.writeAs(t, billing, "prices"))
}

// movesWithoutOutage follows the manual. A resource that is removed from the state stands in for the other provider's.
func (c foreignCluster) movesWithoutOutage(t *testing.T) {
	c.Topics["shop.moved"] = map[string]string{"segment.ms": "60000"}
	c.Users["moved"] = section{
		"name": "shop-moved", "password": "kept", "write": []string{"shop.*"},
		"quotas": section{"producer_byte_rate": 1048576},
	}
	c.run(t, 0, pulumiUp)
	login := c.login(t, "moved")
	for _, line := range []string{
		"pulumi state delete --yes urn:pulumi:team::shop::weir:index:User::moved",
		"pulumi state delete --yes urn:pulumi:team::shop::weir:index:Topic::shop.moved",
		strings.Replace(importUser, "User", "Topic", 1) + "shop.moved shop.moved",
		importUser + "moved shop-moved",
		"pulumi up --yes",
		driftCheck,
	} {
		wantNone(t, c.run(t, 0, line), "the update sets", "the update revokes", "already exists")
		c.check(t, c.writeAs(t, login, "shop.moved"))
	}
	wantAll(t, c.run(t, pulumiFailed, importUser+"absent shop-absent"), "user shop-absent does not exist")
}

func (c foreignCluster) removesOnlyItsOwn(t *testing.T) {
	const destroy = "pulumi destroy --yes --skip-preview"
	replaced := c.setPassword(t, "shop-checkout", c.login(t, "renamed").Mechanism, "someone else's")
	wantAll(t, c.run(t, pulumiFailed, pulumiUp), "was changed outside this stack")
	c.run(t, 0, `pulumi stack export >state.json && sed 's/"clusterId": "/&other/' state.json | pulumi stack import`)
	wantAll(t, c.run(t, pulumiFailed, destroy), "the user is in cluster other")
	c.run(t, 0, "pulumi stack import <state.json && "+destroy)
	c.await(t, "shop-moved", "{[] map[] []}")
	c.await(t, "shop-checkout", "{[Read on topic hidden] map[] ["+replaced.Mechanism+"]}")
}

func TestTeam_ComparesWithForeignCluster_Soak(t *testing.T) {
	c := startForeignCluster(t)
	step(t, "create", c.createCheckout)
	t.Run("look up", c.looksUpTopics)
	t.Run("missing topic", c.refusesMissingTopic)
	t.Run("credentials", c.needsValidCredentials)
}

func (c foreignCluster) looksUpTopics(t *testing.T) {
	defer func() { c.LookUp = "" }()
	for name, reason := range map[string]string{"shop.absent": "does not exist", "hidden": "missing permission"} {
		c.LookUp = name
		wantAll(t, c.run(t, pulumiFailed, "pulumi preview"), reason)
	}
	c.LookUp = "shop.audit"
	c.run(t, 0, "pulumi up --yes")
	c.await(t, "shop-reader", "{[Read on topic shop.audit Read on topic shop.replies] map[] [SCRAM-SHA-512]}")
	const audit = `{"Config":{"segment.ms":"60000"},"ConfigHidden":false,"Name":"shop.audit","Partitions":3,` +
		`"ReplicationFactor":1}`
	outputs := c.run(t, 0, "pulumi stack output functions && pulumi stack output partitions")
	wantAll(t, outputs, "["+audit+",[", `"ConfigHidden":true,"Name":"prices","Partitions":3`, "\n3\n")
	wantNone(t, outputs, "hidden", "__consumer_offsets")
	refreshed := c.run(t, 0, "pulumi refresh --yes --expect-no-changes && "+driftCheck)
	wantNone(t, refreshed+c.must(t, 0, "pulumi stack export"), "missing permission", "deleted", `"name": ""`)
}

func (c foreignCluster) refusesMissingTopic(t *testing.T) {
	c.check(t, c.broker.Admin.Delete(t.Context(), "shop.orders"))
	eventually(t, "the topic is deleted", func() bool {
		_, err := c.broker.Admin.Describe(t.Context(), "shop.orders")
		return errors.Is(err, kafka.ErrNoTopic)
	})
	c.Topics["shop.orders"]["segment.ms"] = "60000"
	for _, line := range []string{"pulumi preview", pulumiUp} {
		wantAll(t, c.run(t, pulumiFailed, line+" --refresh=false"), "was deleted outside this stack", "--refresh")
	}
	wantAll(t, c.run(t, 0, pulumiUp+" --refresh"), "1 created")
}

func (c foreignCluster) needsValidCredentials(t *testing.T) {
	wrong := c.deployer
	wrong.Password = "wrong"
	c.logInAs(t, wrong)
	wantAll(t, c.run(t, pulumiFailed, pulumiUp), "invalid username or password")
	wantAll(t, c.run(t, pulumiFailed, driftCheck), "invalid username or password")
	wrong = c.deployer
	wrong.Authority = ""
	c.logInAs(t, wrong)
	wantAll(t, c.run(t, pulumiFailed, "pulumi preview"), "check that caCertificate")
	c.logInAs(t, c.deployer)
	c.run(t, 0, pulumiUp)

	c.logInAs(t, c.setPassword(t, "deployer", access.SCRAM512, "rotated"))
	wantAll(t, c.run(t, 0, "pulumi up --yes"), "was not refreshed with the last update's credentials")
	wantNone(t, c.run(t, 0, driftCheck), "was not")

	c.must(t, 0, "pulumi config set weir:bootstrapServers 127.0.0.1:1")
	for range 2 { // the second refresh has the unreachable address too
		wantAll(t, c.run(t, 0, pulumiUp), "was not compared with the cluster")
	}
	wantAll(t, c.run(t, expectedNoChanges, driftCheck), "no changes were expected")
}

func TestTeam_ScalesLinearly_Soak(t *testing.T) {
	c := startForeignCluster(t)
	measure := func(users int) map[string]time.Duration {
		s := newTeamStack(t, c.broker.Passwords, c.deployer)
		took := map[string]time.Duration{}
		for _, topic := range []string{"shop.a", "shop.b"} {
			for i := range users {
				name := fmt.Sprintf("shop-%d-%d", users, i)
				s.Users[name] = section{"name": name, "write": []string{topic}, "groups": []string{name}}
			}
			for _, line := range []string{"pulumi preview", pulumiUp} {
				start := time.Now()
				s.run(t, 0, line)
				took[line+" for "+topic] = time.Since(start)
			}
		}
		return took
	}
	few := measure(20)
	for run, took := range measure(200) {
		t.Logf("%s: %s for 20 users, %s for 200", run, few[run], took)
		if took > 12*few[run] {
			t.Errorf("%s: got %s for 200 users, want at most 12 times %s", run, took, few[run])
		}
	}
}
