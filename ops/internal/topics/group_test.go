package topics

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/network/networktest"
	"weir/provision/remote/timeout"
)

func TestGroups_WithJVM(t *testing.T) {
	b := startRealBroker(t)
	t.Run("first group and partitions without a commit", b.testPartitionsWithoutCommit)
	t.Run("save and restore", b.testSavedOffsets)
	t.Run("skip one record", b.testSkipRecord)
	t.Run("open transaction", b.testBlockedGroup)
	t.Run("permissions", b.testGroupPermissions)
}

// await polls a condition, with a deadline that allows for a busy host.
func await(t *testing.T, condition func() error) {
	t.Helper()
	noError(t, rollout.Wait(t.Context(), 2*time.Minute, func(context.Context) error { return condition() }, nil))
}

// awaitGroup waits until a group satisfies a condition.
func (b realBroker) awaitGroup(t *testing.T, name string, condition func(group.Description) bool) (d group.Description) {
	t.Helper()
	a, _ := b.app(t)
	await(t, func() error {
		return a.WithSession(t.Context(), time.Minute, func(ctx context.Context, s *opsconn.Session) (err error) {
			if d, err = group.Describe(ctx, s, name); err == nil && !condition(d) {
				err = fmt.Errorf("unexpected group: %s, %+v, %+v", d.State, d.Members, d.Partitions)
			}
			return err
		})
	})
	return d
}

func isEmpty(d group.Description) bool { return d.State == "Empty" }

func isStable(d group.Description) bool {
	return d.State == "Stable" && len(d.Members) > 0 && d.Members[0].Assigned > 0
}

// newTopic creates a topic with the given number of records in each partition.
func (b realBroker) newTopic(t *testing.T, name string, records ...int) {
	b.createTopic(t, name, int32(len(records)), nil)
	for id, n := range records {
		if n > 0 {
			produce(t, b.client, name, int32(id), n)
		}
	}
}

// join adds a member that commits nothing.
func (b realBroker) join(t *testing.T, name, topic string) *kgo.Client {
	c := b.newClient(t, kgo.ClientID(name+"-1"), kgo.ConsumerGroup(name), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	b.awaitGroup(t, name, isStable)
	return c
}

func (b realBroker) testPartitionsWithoutCommit(t *testing.T) {
	b.newTopic(t, "grow", 10)
	b.expect(t, "group reset g --topic grow --to-latest -y", "reset 1 offset of group g, which skips 10 records and reprocesses 0")
	_, err := b.admin.UpdatePartitions(t.Context(), 3, "grow")
	noError(t, err)
	eventually(t, func(ctx context.Context) error { // the broker learns of the partitions after the controller has responded
		ends, err := b.admin.ListEndOffsets(ctx, "grow")
		if end, found := ends.Lookup("grow", 2); err != nil || !found || end.Err != nil {
			return errors.Join(errors.New("partition grow-2 has no leader yet"), err)
		}
		return nil
	})
	produce(t, b.newClient(t), "grow", 2, 1000)
	b.expect(t, "group describe g --observe 0", "lag 1000", "grow-2     -          1000  1000", "cause: the group has no members, and 1000 records are waiting in grow-2")
	b.expect(t, "group lag", "grow-1     -          0     0", "grow-2     -          1000  1000")
	b.expect(t, "group reset g --to-earliest --dry-run", "grow-1", "grow-2", "would reset 3 offsets of group g")
	b.expect(t, "group reset g --to-latest --dry-run", "would reset 3 offsets of group g, which skips 1000 records")
	b.expect(t, "group reset g --shift=-4 --dry-run", "stay unchanged: grow-1", "reset 1 offset of group g, which skips 0 records and reprocesses 4")
	b.expect(t, "group reset g --topic grow:1 --to-earliest --dry-run", "grow-1", "reset 1 offset")
	b.expect(t, "group reset g --topic grow:1 --shift=1 -y", "error: group g: partition grow-1: there is no committed offset to shift")
	b.expect(t, "group reset g --topic grow:1,3 --to-earliest -y", "error: group g: topic grow has no partition 3")

	b.expect(t, "group reset g --topic grow:2 --to-offset 100 -y", "skips 100 records")
	var before kadm.Offsets
	before.AddOffset("grow", 2, 400, -1)
	_, err = b.admin.DeleteRecords(t.Context(), before)
	noError(t, err)
	b.expect(t, "group describe g --observe 0", "lag 600", "300 records expired unread", "ops group reset g --shift=0")
	b.expect(t, "group reset g --shift=0 -y", "skips 0 records and reprocesses 0")
}

func (b realBroker) testSavedOffsets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "before.csv")
	b.newTopic(t, "saved", 10, 20)
	b.expect(t, "group reset saver --topic saved --to-offset 5 -y", "skips 10 records")
	b.expect(t, "group reset saver --to-latest -y --save "+file, "saved 2 offsets", "skips 20 records")
	if text, err := os.ReadFile(file); string(text) != "saved,0,5\nsaved,1,5\n" {
		t.Errorf("got %q, %v; want the offsets from before the reset", text, err)
	}
	b.expect(t, "group reset saver --save "+file, "error: "+file+" already exists")
	b.expect(t, "group reset saver -y --topic saved:1 --from-file "+file, "reset 1 offset of group saver, which skips 0 records and reprocesses 15")
	_, stderr := b.run(t, "group reset saver --to-earliest", func() { b.expect(t, "group reset saver --shift=1 -y", "skips 1 record ") })
	containsAll(t, stderr, "committed offset 6 for saved-1 in the meantime, so nothing was reset")
	b.expect(t, "group delete saver --topic saved:0 -y", "1 offset of group saver for saved deleted")
	b.expect(t, "group lag saver", "saved-0    -          10   10", "saved-1    6          20   14")
	b.expect(t, "group delete saver -y", "group saver deleted")
	b.expect(t, "group describe saver", "error: group saver: no such group")
}

func (b realBroker) testSkipRecord(t *testing.T) {
	b.newTopic(t, "orders", 50, 80)
	b.newTopic(t, "former", 7)
	b.expect(t, "group reset billing --topic orders --to-offset 50 -y", "reset 2 offsets")
	b.expect(t, "group reset billing --topic former --to-earliest -y", "reset 1 offset")
	member := b.join(t, "billing", "orders")
	const skip = "group reset billing --topic orders:1 --to-offset 51"
	b.expect(t, "group describe billing --observe 1s", "lag 30", "no member subscribes", "cause: partition orders-1 stayed at offset 50", "`ops "+skip+"`")
	b.expect(t, skip+" -y", "error: group billing is still active")
	b.expect(t, "group delete billing --topic orders -y", "error: a member of group billing subscribes to topic orders")
	b.expect(t, "group delete billing --topic former -y", "1 offset of group billing for former deleted")
	member.Close()
	b.awaitGroup(t, "billing", isEmpty)
	b.expect(t, skip+" -y", "reset 1 offset of group billing, which skips 1 record and reprocesses 0")
	offsets, err := b.admin.FetchOffsets(t.Context(), "billing")
	if len(offsets) != 1 || offsets["orders"][0].At != 50 || offsets["orders"][1].At != 51 {
		t.Errorf("got %v, %v; want only orders, at 50 and 51", offsets, err)
	}
}

func (b realBroker) testBlockedGroup(t *testing.T) {
	b.newTopic(t, "tx", 0)
	producer := b.newClient(t, kgo.TransactionalID("stuck"), kgo.TransactionTimeout(10*time.Minute))
	noError(t, producer.BeginTransaction())
	produce(t, producer, "tx", 0, 1)
	produce(t, b.client, "tx", 0, 1000)
	b.join(t, "rc", "tx")
	b.expect(t, "group describe rc --observe 1s", "lag 1001", "last stable offset 0", `cause: transaction "stuck", open for `,
		"blocks read_committed consumers in tx-0 at offset 0; its timeout is 10m0s", "`ops transaction describe stuck`")
	b.expect(t, "topic describe tx", "partition 0 has an open transaction: read_committed consumers stop at the last stable offset, 0;")
}

// testGroupPermissions describes the groups of the earlier subtests as a user who gets one permission after another.
func (b realBroker) testGroupPermissions(t *testing.T) {
	ctx := timeout.With(t.Context(), 5)
	own, err := b.Issuer.Issue("127.0.0.1", time.Now())
	noError(t, err)
	key, err := tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key))
	noError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(b.CA))
	cluster, err := app.ReadInventory(b.inventory)
	noError(t, err)
	cluster.Kafka.Mode, cluster.Kafka.Port = "", int(netip.MustParseAddrPort(b.Certificates).Port())
	s, err := opsconn.Open(ctx, cluster, opsconn.Options{
		Network: networktest.New(t),
		Direct:  &tls.Dialer{Config: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{key}}},
	})
	noError(t, err)
	defer s.Close()
	allow := func(operation kmsg.ACLOperation, resources *kadm.ACLBuilder) {
		_, err := b.admin.CreateACLs(ctx, resources.Allow("User:"+key.Leaf.Subject.String()).Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral))
		noError(t, err)
	}
	explains := func(name, want string) (d group.Description) {
		await(t, func() (err error) {
			var text strings.Builder
			if d, err = group.Explain(ctx, s, name, time.Second, func() {}); err == nil {
				err = group.Write(&text, d, table.Style{})
			}
			if got := fmt.Sprint(&text, err); !strings.Contains(got, want) {
				return fmt.Errorf("got %s, want %s", got, want)
			}
			return nil
		})
		return d
	}
	b.join(t, "billing", "orders")
	b.join(t, "rc", "tx")
	explains("billing", "missing permission: Describe on group billing")
	allow(kadm.OpRead, kadm.NewACLs().Groups("billing", "rc"))
	explains("billing", `lack the Describe permission: "orders"`)
	allow(kadm.OpDescribe, kadm.NewACLs().Topics("orders"))
	explains("billing", "is unknown, and needs the Read permission on the topic")
	allow(kadm.OpRead, kadm.NewACLs().Topics("orders", "tx"))
	d := explains("billing", "with a lag of 29\n")
	explains("rc", "blocks read_committed consumers in tx-0 at offset 0; its state is unknown")
	containsAll(t, fmt.Sprint(d.Delete(ctx)), "missing permission: Delete on group billing")
}
