//go:build soak

package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// dirtier changes a test cluster as a careless test would. Every run uses the same names.
type dirtier struct {
	admin   *kadm.Client
	options []kgo.Opt
	random  *rand.Rand
	ctx     context.Context
	// cut closes all connections, so that no client leaves its group or ends its transaction.
	cut            func()
	secured, is4   bool
	user, password string
}

func newDirtier(t *testing.T, v map[string]string, series string, random *rand.Rand) *dirtier {
	d := &dirtier{random: random, secured: v["KAFKA_FIXTURES_USER"] != "", is4: series != "3.9"}
	d.user, d.password = v["KAFKA_USER"], v["KAFKA_PASSWORD"]
	d.ctx, d.cut = context.WithTimeout(t.Context(), opsTimeout)
	t.Cleanup(d.cut)
	dial := new(net.Dialer).DialContext
	if d.secured {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(v["KAFKA_CA_PEM"]))
		dial = (&tls.Dialer{Config: &tls.Config{RootCAs: roots}}).DialContext
		login := scram.Auth{User: v["KAFKA_FIXTURES_USER"], Pass: v["KAFKA_FIXTURES_PASSWORD"]}
		d.options = append(d.options, kgo.SASL(login.AsSha512Mechanism()))
	}
	d.options = append(d.options, kgo.SeedBrokers(strings.Split(v["KAFKA_BOOTSTRAP_SERVERS"], ",")...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond),
		kgo.WithContext(d.ctx), kgo.Dialer(func(_ context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(d.ctx, network, address)
			if err == nil {
				context.AfterFunc(d.ctx, func() { _ = conn.Close() })
			}
			return conn, err
		}))
	d.admin = kadm.NewClient(d.client(t))
	return d
}

func (d *dirtier) client(t *testing.T, more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(slices.Concat(more, d.options)...) // the first login is used
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// run makes a random half of the changes, or all of them. Each one also checks that no earlier run has left a trace.
func (d *dirtier) run(t *testing.T, all bool) {
	steps := []func(*testing.T){d.consumes, d.leavesTransactionOpen, d.altersBrokers, d.setsQuotas, d.addsUser}
	if d.is4 {
		steps = append(steps, d.sharesRecords, d.altersGroups)
	}
	if d.secured {
		steps = append(steps, d.altersDeclarations)
	}
	d.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		if all || d.random.IntN(2) == 0 {
			step(t)
		}
	}
	if d.secured && (all || d.random.IntN(2) == 0) {
		d.revokesAccess(t)
	}
}

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := cmp.Or(errs...); err != nil {
		t.Fatal(err)
	}
}

func (d *dirtier) createTopic(t *testing.T, name string) {
	config := map[string]*string{"retention.ms": new(fmt.Sprint(600000 + d.random.IntN(1000)))}
	_, err := d.admin.CreateTopic(d.ctx, 1+d.random.Int32N(3), -1, config, name)
	noError(t, err)
}

func (d *dirtier) produceFirst(t *testing.T, client *kgo.Client, topic string) {
	t.Helper()
	record, err := client.ProduceSync(d.ctx, &kgo.Record{Topic: topic}).First()
	if err != nil || record.Offset != 0 {
		t.Fatalf("%s: got offset %d and error %v, want offset 0", topic, record.Offset, err)
	}
}

func (d *dirtier) consumes(t *testing.T) {
	d.createTopic(t, "consumed")
	client := d.client(t, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("consumed"), kgo.DisableAutoCommit())
	d.produceFirst(t, client, "consumed")
	fetches := client.PollFetches(d.ctx)
	noError(t, fetches.Err(), client.CommitRecords(d.ctx, fetches.Records()...))
	groups, err := d.admin.DescribeGroups(d.ctx, "readers")
	if err != nil || fetches.NumRecords() != 1 || len(groups["readers"].Members) != 1 {
		t.Fatalf("got %d records, %+v and error %v, want one record and member", fetches.NumRecords(), groups, err)
	}
}

func (d *dirtier) leavesTransactionOpen(t *testing.T) {
	d.createTopic(t, "transacted")
	client := d.client(t, kgo.TransactionalID("writer"), kgo.TransactionTimeout(10*time.Minute))
	noError(t, client.BeginTransaction())
	d.produceFirst(t, client, "transacted")
	noError(t, client.EndTransaction(d.ctx, kgo.TryCommit), client.BeginTransaction())
	noError(t, client.ProduceSync(d.ctx, &kgo.Record{Topic: "transacted"}).FirstErr())
}

func (d *dirtier) sharesRecords(t *testing.T) {
	d.createTopic(t, "queued")
	d.alter(t, kmsg.ConfigResourceTypeGroupConfig, "workers", "share.auto.offset.reset", "earliest")
	client := d.client(t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("queued"))
	d.produceFirst(t, client, "queued")
	noError(t, client.PollFetches(d.ctx).Err())
}

func (d *dirtier) alter(t *testing.T, kind kmsg.ConfigResourceType, resource, name, value string) {
	t.Helper()
	request := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: resource,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}}
	response, err := request.RequestWith(d.ctx, d.client(t))
	noError(t, err)
	noError(t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

func (d *dirtier) altersBrokers(t *testing.T) {
	d.alter(t, kmsg.ConfigResourceTypeBroker, "", "log.retention.ms", "7200000")
	d.alter(t, kmsg.ConfigResourceTypeBroker, "", "min.insync.replicas", "1")
	d.alter(t, kmsg.ConfigResourceTypeBroker, "0", "message.max.bytes", "500000")
}

func (d *dirtier) altersGroups(t *testing.T) {
	d.alter(t, kmsg.ConfigResourceTypeGroupConfig, "absent", "consumer.session.timeout.ms", "50000")
	d.alter(t, kmsg.ConfigResourceTypeClientMetrics, "watched", "interval.ms", "60000")
}

func (d *dirtier) setsQuotas(t *testing.T) {
	rate := []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 1 << 30}}
	results, err := d.admin.AlterClientQuotas(d.ctx, []kadm.AlterClientQuotaEntry{
		{Entity: kadm.ClientQuotaEntity{{Type: "client-id"}}, Ops: rate},
		{Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("shop")}, {Type: "client-id", Name: new("a b")}}, Ops: rate},
		{
			Entity: kadm.ClientQuotaEntity{{Type: "ip", Name: new("192.0.2.1")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "connection_creation_rate", Value: 10}},
		},
	})
	noError(t, err)
	for _, r := range results {
		noError(t, r.Err)
	}
}

func (d *dirtier) setPassword(t *testing.T, user string, mechanism kadm.ScramMechanism) {
	upsert := kadm.UpsertSCRAM{User: user, Mechanism: mechanism, Iterations: 8192, Password: "changed"}
	results, err := d.admin.AlterUserSCRAMs(d.ctx, nil, []kadm.UpsertSCRAM{upsert})
	noError(t, err, results.Error())
}

func (d *dirtier) addsUser(t *testing.T) {
	d.setPassword(t, "guest", kadm.ScramSha256)
	d.setPassword(t, "guest", kadm.ScramSha512)
}

func (d *dirtier) altersDeclarations(t *testing.T) {
	own := d.client(t, kgo.SASL(scram.Auth{User: d.user, Pass: d.password}.AsSha512Mechanism()))
	d.produceFirst(t, own, "shop.orders")
	d.alter(t, kmsg.ConfigResourceTypeTopic, "shop.orders", "retention.bytes", "1000000")
	d.setPassword(t, d.user, kadm.ScramSha512)
	created, err := d.admin.CreateACLs(d.ctx, kadm.NewACLs().Allow("User:guest").AllowHosts("*").Topics("shop.").
		ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpRead))
	noError(t, err)
	noError(t, created[0].Err)
}

// revokesAccess deletes a declared topic and the ACLs of a declared user.
func (d *dirtier) revokesAccess(t *testing.T) {
	_, err := d.admin.DeleteTopic(d.ctx, "shop.orders")
	noError(t, err)
	deleted, err := d.admin.DeleteACLs(d.ctx, kadm.NewACLs().Allow("User:"+d.user).AllowHosts().AnyResource().
		ResourcePatternType(kadm.ACLPatternAny).Operations())
	if err != nil || len(deleted[0].Deleted) == 0 {
		t.Fatalf("got %+v and error %v, want deleted ACLs", deleted, err)
	}
}
