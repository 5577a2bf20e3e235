package topics

import (
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/provision/inventory"
	"weir/provision/kafka/kafkatest"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/testenv/child"
)

// realBroker runs commands against the test broker, and has an independent client and Kafka's tools to check them.
type realBroker struct {
	kafkatest.SecuredBroker
	inventory string
	client    *kgo.Client
	admin     *kadm.Client
}

func startRealBroker(t *testing.T) realBroker { return startRealBrokerOf(t, "4.4.0") }

func startRealBrokerOf(t *testing.T, release string) realBroker {
	b := realBroker{SecuredBroker: kafkatest.StartRelease(t, release), inventory: filepath.Join(t.TempDir(), "inventory.json")}
	noSSH := remote.Host{Name: "m", Address: "127.0.0.1", Port: child.Port(t), User: "nobody", Password: "unused", InsecureIgnoreHostKey: true}
	text, err := json.Marshal(inventory.Cluster{Name: "test", Machines: []inventory.Machine{{Name: "m", Host: noSSH, Address: "127.0.0.1"}},
		Kafka: &inventory.Kafka{Version: release, Mode: "kraft", Brokers: map[string]int32{"m": 1}, Port: int(netip.MustParseAddrPort(b.Open).Port())}})
	noError(t, err)
	noError(t, os.WriteFile(b.inventory, text, 0o600))
	b.client = b.newClient(t)
	b.admin = kadm.NewClient(b.client)
	return b
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (b realBroker) newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Open), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	noError(t, err)
	t.Cleanup(c.Close)
	return c
}

func (b realBroker) createTopic(t *testing.T, name string, partitions int32, config map[string]*string) {
	t.Helper()
	_, err := b.admin.CreateTopic(t.Context(), partitions, 1, config, name)
	noError(t, err)
}

// produce writes n records, and returns the offset of the first.
func produce(t *testing.T, c *kgo.Client, topic string, partition int32, n int) int64 {
	t.Helper()
	var records []*kgo.Record
	for range n {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: []byte("k"), Value: []byte("v")})
	}
	noError(t, c.ProduceSync(t.Context(), records...).FirstErr())
	return records[0].Offset
}

// onRead calls a function when a prompt is about to be answered.
type onRead struct {
	do     func()
	answer io.Reader
}

func (r onRead) Read(p []byte) (int, error) { r.do(); return r.answer.Read(p) }

func (b realBroker) app(t *testing.T) (*app.App, *strings.Builder) {
	a, stderr := apptest.WithInput(t, "")
	a.Inventory = b.inventory
	return a, stderr
}

// run runs a command, and returns its stdout, and its stderr with any error. If atPrompt is not nil, it is called before the prompt is confirmed.
func (b realBroker) run(t *testing.T, line string, atPrompt func()) (stdout, stderr string) {
	a, errs := b.app(t)
	var out strings.Builder
	if a.Console.Out = &out; atPrompt != nil {
		a.Console.Interactive, a.Console.In = true, onRead{sync.OnceFunc(atPrompt), strings.NewReader("yes\n")}
	}
	root := &cobra.Command{Use: "ops", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(Commands(a)...)
	root.SetArgs(strings.Fields(line))
	if err := root.ExecuteContext(t.Context()); err != nil {
		fmt.Fprintln(errs, "error:", hint.Message(err))
	}
	t.Logf("$ ops %s\n%s%s", line, &out, errs)
	return out.String(), errs.String()
}

// expect runs a command whose output must contain each of want. It may fail only if the first of them starts with "error:".
func (b realBroker) expect(t *testing.T, line string, want ...string) {
	t.Helper()
	stdout, stderr := b.run(t, line, nil)
	if strings.Contains(stderr, "error:") && !strings.HasPrefix(want[0], "error:") {
		t.Errorf("ops %s failed", line)
	}
	containsAll(t, stdout+stderr, want...)
}

func containsAll(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(got, w) {
			t.Errorf("got %q, want it to contain %q", got, w)
		}
	}
}

func (b realBroker) decode(t *testing.T, line string, into any) {
	t.Helper()
	stdout, _ := b.run(t, line+" -o json", nil)
	noError(t, json.Unmarshal([]byte(stdout), into))
}

// tool runs the class of one of Kafka's scripts, and returns the fields of each line.
func (b realBroker) tool(t *testing.T, class, args string) (rows [][]string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "java", append([]string{"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", b.Software + "/libs/*",
		"org.apache.kafka.tools." + class, "--bootstrap-server", b.Open}, strings.Fields(args)...)...).Output()
	t.Logf("$ %s %s\n%s", class, args, out)
	noError(t, err)
	for line := range strings.Lines(string(out)) {
		rows = append(rows, strings.Fields(line))
	}
	return rows
}
