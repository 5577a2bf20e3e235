package topics

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/ops/internal/inspect/doctor"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/topics/topic"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/transaction"
	"weir/testenv/child"
)

var transactionSeed = flag.Uint64("transaction-seed", 1, "seed of the random transactions and deletions")

const transactionTimeout = 10 * time.Minute

func TestTransactionsAndDeletions_WithJVM(t *testing.T) {
	b := startRealBroker(t)
	t.Logf("seed %d", *transactionSeed)
	t.Run("cluster without transactions", func(t *testing.T) {
		b.expect(t, "transaction list", "no transactions found")
		b.expect(t, "transaction list -o json", "[]")
		b.expect(t, "transaction describe x", `error: transactional id "x" does not exist`)
		b.expect(t, "transaction abort", "error: expected either a transactional id")
	})
	// Without this check of KIP-890, a write that the coordinator does not know of leaves a hanging transaction.
	_, err := b.admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "transaction.partition.verification.enable", Value: new("false")}})
	noError(t, err)
	for _, c := range []struct {
		name string
		test func(*testing.T)
	}{
		{"equals Kafka's tools", b.testRandomTransactions}, {"fencing", b.testFencing}, {"markers", b.testMarkers},
		{"changes during the prompt", b.testChangedTransactions}, {"permissions", b.testTransactionPermissions}, {"doctor", b.testDoctor},
		{"random deletions", b.testRandomDeletions}, {"refused deletions", b.testRefusedDeletions},
	} {
		t.Run(c.name, c.test)
	}
}

// begin starts a transaction with a client that uses KIP-890's protocol.
func (b realBroker) begin(t *testing.T, id string) *kgo.Client {
	c := b.newClient(t, kgo.TransactionalID(id), kgo.TransactionTimeout(transactionTimeout))
	noError(t, c.BeginTransaction())
	return c
}

func eventually(t *testing.T, condition func(context.Context) error) {
	t.Helper()
	noError(t, rollout.Wait(t.Context(), time.Minute, condition, nil))
}

func (b realBroker) awaitState(t *testing.T, id, state string) {
	t.Helper()
	eventually(t, func(ctx context.Context) error {
		if all, err := b.admin.DescribeTransactions(ctx, id); err != nil || all[id].State != state {
			return errors.Join(err, fmt.Errorf("%s is %s, want %s", id, all[id].State, state))
		}
		return nil
	})
}

// initProducer returns a producer id and epoch. Without an id, no coordinator knows the producer.
func (b realBroker) initProducer(t *testing.T, id *string) (r *kmsg.InitProducerIDResponse) {
	eventually(t, func(ctx context.Context) (err error) {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID, request.TransactionTimeoutMillis = id, int32(transactionTimeout.Milliseconds())
		if r, err = request.RequestWith(ctx, b.client); err != nil {
			return err
		}
		return adminapi.ResponseError(r.ErrorCode, nil)
	})
	return r
}

// hang writes a transactional record without adding its partition to a transaction, as a delayed request would, and returns its offset.
func (b realBroker) hang(t *testing.T, producer *kmsg.InitProducerIDResponse, topic string, partition int32) (offset int64) {
	config := sarama.NewConfig()
	config.Version = sarama.V3_0_0_0
	conn, err := rawrequest.Connect(config, b.Open)
	noError(t, err)
	defer conn.Close()
	at := time.Now().Add(-time.Second)
	request := &sarama.ProduceRequest{Version: 7, TransactionalID: new("late"), RequiredAcks: sarama.WaitForAll, Timeout: 10000}
	request.AddBatch(topic, partition, &sarama.RecordBatch{Version: 2, IsTransactional: true, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
		FirstTimestamp: at, MaxTimestamp: at, Records: []*sarama.Record{{Value: []byte("hanging")}}})
	eventually(t, func(context.Context) error {
		response, err := conn.Produce(request)
		if err != nil {
			return err
		}
		offset = response.GetBlock(topic, partition).Offset
		return adminapi.ResponseError(response.GetBlock(topic, partition).Err, nil)
	})
	return offset
}

// committed returns the offsets that a read_committed consumer receives from partition 0, up to a record that it appends.
func (b realBroker) committed(t *testing.T, topic string) (offsets []int64) {
	last := produce(t, b.client, topic, 0, 1)
	c := b.newClient(t, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for !slices.Contains(offsets, last) {
		fetches := c.PollFetches(ctx)
		noError(t, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { offsets = append(offsets, r.Offset) })
	}
	return offsets[:len(offsets)-1]
}

func sameRows(t *testing.T, what string, got, want []string) {
	t.Helper()
	if slices.Sort(got); len(want) == 0 || !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func (b realBroker) testRandomTransactions(t *testing.T) {
	const partitions = 4
	random := rand.New(rand.NewPCG(*transactionSeed, 0))
	b.createTopic(t, "random", partitions, nil)
	var written []string
	for i := range 12 {
		id, used := fmt.Sprintf("random-%d", i), random.Perm(partitions)[:1+random.IntN(partitions)]
		produce(t, b.client, "random", int32(used[0]), 1+random.IntN(50))
		kind := i
		if i > 3 {
			kind = random.IntN(4)
		}
		if kind == 3 {
			written = append(written, fmt.Sprintln(transaction.Hanging, used[0], b.hang(t, b.initProducer(t, []*string{nil, &id}[random.IntN(2)]), "random", int32(used[0]))))
			continue
		}
		c := b.begin(t, id)
		for _, p := range used {
			if offset := produce(t, c, "random", int32(p), 1+random.IntN(5)); kind == 2 {
				written = append(written, fmt.Sprintln("Ongoing", p, offset))
			}
		}
		if kind < 2 {
			noError(t, c.EndTransaction(t.Context(), kind == 0))
			b.awaitState(t, id, []string{"CompleteCommit", "CompleteAbort"}[kind])
		}
	}

	var all, hanging []transaction.Transaction
	b.decode(t, "transaction list --all", &all)
	b.decode(t, "transaction list --hanging", &hanging)
	var got, open, want []string
	for _, one := range all {
		if one.Tracked() {
			got = append(got, fmt.Sprintln(one.ID, one.Coordinator, one.ProducerID, one.State))
		}
		for _, p := range one.Partitions {
			open = append(open, fmt.Sprintln(one.State, p.ID, p.FirstOffset))
		}
	}
	sameRows(t, "first offsets", open, written)
	for _, row := range b.tool(t, "TransactionsCommand", "list")[1:] {
		want = append(want, strings.Join(row, " ")+"\n")
	}
	sameRows(t, "list", got, want)

	got, want = nil, nil
	for _, one := range hanging {
		got = append(got, fmt.Sprintln(one.Partitions[0].Topic, one.Partitions[0].ID, one.ProducerID, one.ProducerEpoch, one.Partitions[0].FirstOffset, one.Start.UnixMilli()))
	}
	for _, row := range b.tool(t, "TransactionsCommand", "find-hanging --broker-id 1 --max-transaction-timeout 0")[1:] {
		want = append(want, fmt.Sprintln(row[0], row[1], row[2], row[3], row[5], row[6]))
	}
	sameRows(t, "find-hanging", got, want)

	var one transaction.Transaction
	b.decode(t, "transaction describe random-2", &one)
	row := b.tool(t, "TransactionsCommand", "describe --transactional-id random-2")[1]
	got = []string{strings.TrimSpace(fmt.Sprintln(one.Coordinator, one.ID, one.ProducerID, one.ProducerEpoch, one.State, one.TimeoutMs, one.Start.UnixMilli()))}
	for _, p := range one.Partitions {
		got = append(got, p.Key().String())
	}
	sameRows(t, "describe", got, append(strings.Split(row[8], ","), strings.Join(row[:7], " ")))

	var d topic.Description
	b.decode(t, "topic describe random", &d)
	stable, err := b.admin.ListCommittedOffsets(t.Context(), "random")
	noError(t, err)
	got = nil
	for _, p := range d.Partitions {
		got = append(got, fmt.Sprintf("random:%d:%d", p.ID, p.Latest))
		if want := stable["random"][p.ID].Offset; (p.LastStable == nil) != (want == p.Latest) || p.LastStable != nil && *p.LastStable != want {
			t.Errorf("partition %d: got %+v, want the last stable offset %d", p.ID, p, want)
		}
	}
	sameRows(t, "high watermarks", got, slices.Concat(b.tool(t, "GetOffsetShell", "--topic random")...))

	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, one := range all {
		if one.Open() {
			b.expect(t, "transaction abort --yes "+one.Selector(), "aborted "+one.String())
		}
	}
	b.expect(t, "transaction list", "no transactions found")
	if stdout, _ := b.run(t, "topic describe random", nil); strings.Contains(stdout, "last stable offset") {
		t.Error("a partition is still blocked")
	}
}

func (b realBroker) testFencing(t *testing.T) {
	b.createTopic(t, "orders", 2, nil)
	c := b.begin(t, "billing-1")
	produce(t, c, "orders", 0, 2)
	produce(t, c, "orders", 1, 1)
	produce(t, b.client, "orders", 0, 1)
	b.expect(t, "topic describe orders", "partition 0 has an open transaction: read_committed consumers stop at the last stable offset, 0;")
	b.expect(t, "transaction list", "billing-1", "Ongoing", "10m0s", "orders-0@0, orders-1@0")
	b.expect(t, "transaction abort billing-1", `error: abort transaction "billing-1" by fencing its producer, so that read_committed consumers never receive its records: confirmation is required`)
	b.expect(t, "transaction abort billing-1 --dry-run", "Ongoing")
	b.expect(t, "transaction abort --topic orders -p 0 --start-offset 1 --yes", "error: no open transaction starts at offset 1 of orders-0")
	b.expect(t, "transaction abort --topic orders -p 0 --start-offset 0 --yes", `aborted transaction "billing-1" by fencing its producer`+"\n",
		"orders-0: the last stable offset is now 4", "orders-1: the last stable offset is now 2")
	if err := c.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the fenced producer has committed")
	}
	b.expect(t, "transaction abort billing-1 --yes", `error: transaction "billing-1" is not open`)

	config := sarama.NewConfig() // sarama uses the protocol from before KIP-890
	config.Version, config.Net.MaxOpenRequests = sarama.V3_0_0_0, 1
	config.Producer.Idempotent, config.Producer.Return.Successes, config.Producer.RequiredAcks = true, true, sarama.WaitForAll
	config.Producer.Transaction.ID, config.Producer.Transaction.Timeout, config.Producer.Partitioner = "old", transactionTimeout, sarama.NewManualPartitioner
	old, err := sarama.NewSyncProducer([]string{b.Open}, config)
	noError(t, err)
	defer old.Close()
	noError(t, old.BeginTxn())
	_, _, err = old.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("v")})
	noError(t, err)
	b.expect(t, "transaction abort old --yes", "orders-0: the last stable offset is now 6")
	if err := old.CommitTxn(); err == nil {
		t.Error("the fenced producer has committed")
	}
	if got := b.committed(t, "orders"); !slices.Equal(got, []int64{2}) {
		t.Errorf("a consumer received the offsets %v, want only the plain record", got)
	}
}

func (b realBroker) testMarkers(t *testing.T) {
	b.createTopic(t, "hung", 1, nil)
	b.hang(t, b.initProducer(t, nil), "hung", 0)
	b.hang(t, b.initProducer(t, new("same-epoch")), "hung", 0)
	b.hang(t, b.initProducer(t, new("restarted")), "hung", 0)
	restarted := b.begin(t, "restarted")
	produce(t, b.client, "hung", 0, 1)
	b.createTopic(t, "elsewhere", 1, nil)
	produce(t, restarted, "elsewhere", 0, 1)

	b.expect(t, "transaction list --hanging", "`ops transaction abort --topic hung --partition 0 --start-offset 2 --dry-run`")
	const abort = "transaction abort --yes --topic hung --partition 0 --start-offset "
	b.expect(t, abort+"1", `aborted transaction "same-epoch" by fencing its producer and writing an abort marker to hung-0`, "is now 0, where the transaction of producer")
	b.expect(t, abort+"0", "by writing an abort marker to hung-0", `is now 2, where transaction "restarted" is still open`)
	b.expect(t, abort+"2", `aborted transaction "restarted" by writing an abort marker to hung-0`, "is now 7\n")
	noError(t, restarted.EndTransaction(t.Context(), kgo.TryCommit))
	if hung, other := b.committed(t, "hung"), b.committed(t, "elsewhere"); !slices.Equal(hung, []int64{3}) || !slices.Equal(other, []int64{0}) {
		t.Errorf("consumers received the offsets %v and %v, want the plain record and the running producer's", hung, other)
	}
}

func (b realBroker) testChangedTransactions(t *testing.T) {
	b.createTopic(t, "changing", 1, nil)
	c := b.begin(t, "busy")
	produce(t, c, "changing", 0, 1)
	_, stderr := b.run(t, "transaction abort busy", func() {
		noError(t, c.EndTransaction(t.Context(), kgo.TryCommit))
		noError(t, c.BeginTransaction())
		produce(t, c, "changing", 0, 1)
	})
	containsAll(t, stderr, "error: no changes were made")
	noError(t, c.EndTransaction(t.Context(), kgo.TryCommit))
	b.awaitState(t, "busy", "CompleteCommit")

	// The producer adds the partition to a transaction, which then includes the record that was hanging.
	producer := b.initProducer(t, new("adopting"))
	offset := b.hang(t, producer, "changing", 0)
	_, stderr = b.run(t, fmt.Sprint("transaction abort --topic changing -p 0 --start-offset ", offset), func() {
		_, err := adminapi.Call[*kmsg.AddPartitionsToTxnResponse](t.Context(), b.as(t, "").Access, b.Open, &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "adopting",
			ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "changing", Partitions: []int32{0}}}})
		noError(t, err)
	})
	containsAll(t, stderr, "error: no changes were made")
	b.expect(t, "transaction describe adopting", "Ongoing", fmt.Sprint("changing-0@", offset))
	b.expect(t, "transaction abort adopting --yes", "by fencing its producer\n")
}

// as returns the cluster as a user with a certificate sees it, or as a super user does if the name is empty.
func (b realBroker) as(t *testing.T, user string) transaction.Cluster {
	access, address := adminapi.Access{Client: "test", Version: sarama.V2_8_0_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: time.Minute}, b.Open
	if user != "" {
		issued, err := b.Issuer.IssueUser(user, time.Now())
		noError(t, err)
		pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
		noError(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(b.CA))
		access.Dialer, address = &tls.Dialer{Config: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}}, b.Certificates
	}
	metadata, err := adminapi.WithConn(t.Context(), access.Config(t.Context()), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(access.Version, nil))
	})
	noError(t, err)
	return transaction.Cluster{Access: access, View: cluster.ViewOf(metadata)}
}

func (b realBroker) testTransactionPermissions(t *testing.T) {
	b.createTopic(t, "guarded", 2, nil)
	produce(t, b.begin(t, "secret-1"), "guarded", 0, 1)
	b.hang(t, b.initProducer(t, nil), "guarded", 1)
	allow := func() *kadm.ACLBuilder {
		return kadm.NewACLs().Allow("User:CN=team,OU=users").AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpDescribe)
	}
	const hidden = "Unknown ruling out a hidden transactional id"
	for _, step := range []struct {
		acl *kadm.ACLBuilder
		// The states of the tracked and the hanging transaction, and the errors of their aborts.
		states, refusals [2]string
	}{
		{allow().Topics("guarded"), [2]string{"Unknown listing the producers requires Read on topic guarded", "Unknown listing"}, [2]string{"cannot determine", "cannot determine"}},
		{allow().Topics("guarded").Operations(kadm.OpRead), [2]string{hidden, hidden}, [2]string{"cannot determine", "cannot determine"}},
		{allow().Clusters(), [2]string{hidden, hidden}, [2]string{"cannot determine", "cannot determine"}},
		{allow().TransactionalIDs("*"), [2]string{"Ongoing", "Unknown finding all coordinators requires Describe on topic __transaction_state"}, [2]string{"missing permission: Write on that", "cannot determine"}},
		{allow().Topics("__transaction_state"), [2]string{"Ongoing", "Hanging"}, [2]string{"missing permission: Write on that", "missing permission: Alter or ClusterAction"}},
		{kadm.NewACLs().Deny("User:CN=team,OU=users").DenyHosts("*").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpDescribe).TransactionalIDs("secret-"),
			[2]string{hidden, hidden}, [2]string{"cannot determine", "cannot determine"}},
	} {
		_, err := b.admin.CreateACLs(t.Context(), step.acl)
		noError(t, err)
		var found [2]transaction.Transaction
		var team transaction.Cluster
		eventually(t, func(ctx context.Context) error {
			team = b.as(t, "team")
			r := team.Open(ctx, team.View.Of("guarded"))
			for i, want := range step.states {
				if found[i], _ = r.Blocking(rawrequest.Partition{Topic: "guarded", ID: int32(i)}); !strings.HasPrefix(found[i].State+" "+found[i].Reason, want) {
					return fmt.Errorf("partition %d: got %#v, want %s", i, found[i], want)
				}
			}
			return nil
		})
		for i, want := range step.refusals {
			containsAll(t, fmt.Sprint(team.Abort(t.Context(), found[i])), want)
		}
	}

	root := b.as(t, "")
	hanging, _ := root.Open(t.Context(), root.View.Of("guarded")).Blocking(rawrequest.Partition{Topic: "guarded", ID: 1})
	leaderless, unreachable := b.as(t, ""), b.as(t, "")
	leaderless.View.Partitions = append(leaderless.View.Partitions, cluster.Partition{Topic: "__transaction_state", ID: 1, Leader: -1})
	unreachable.View.Brokers[2] = fmt.Sprint("127.0.0.1:", child.Port(t))
	containsAll(t, fmt.Sprint(leaderless.Abort(t.Context(), hanging)), "1 of the 2 partitions of __transaction_state have no stable leader")
	containsAll(t, fmt.Sprint(unreachable.Abort(t.Context(), hanging)), "cannot list the transactions of broker 2")
	b.expect(t, "transaction list", "guarded-0@0", "guarded-1@0")
}

// testDoctor uses the transactions that testTransactionPermissions has left open.
func (b realBroker) testDoctor(t *testing.T) {
	a, _ := b.app(t)
	s, err := a.Session(t.Context())
	noError(t, err)
	defer s.Close()
	const hanging = "bad: the transaction of producer"
	for later, want := range map[time.Duration][]string{
		-time.Hour:      {hanging},
		5 * time.Minute: {hanging, `advice: transaction "secret-1" blocks read_committed consumers of guarded-0 at offset 0, and has been open for`},
		time.Hour:       {hanging, `bad: transaction "secret-1" blocks`},
	} {
		var r doctor.Report
		r.Transactions(t.Context(), s, &status.Kafka{Brokers: []status.Broker{{Answers: true}}}, time.Now().Add(later))
		var got []string
		for _, f := range r.Findings {
			got = append(got, fmt.Sprintf("%s: %s; %s", f.State, f.Found, f.Fix))
		}
		if t.Log(got); !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("after %s: got %q, want %q", later, got, want)
		}
	}
}
