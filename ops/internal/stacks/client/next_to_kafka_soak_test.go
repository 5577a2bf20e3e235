//go:build soak

package client_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/stacks/client"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/testenv/child"
)

const (
	smallJVM = "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"
	// programTimeout allows for the start of a JVM on a busy host.
	programTimeout = 3 * time.Minute

	securedStack = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {}}
`
)

// neighbors runs programs in one directory, next to a secured broker.
type neighbors struct {
	kafkatest.SecuredBroker
	dir string
}

// TestNextToKafka_Soak follows docs/next-to-kafka.md. It needs `make bin/openjdk21`.
func TestNextToKafka_Soak(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/next-to-kafka.md")
	require(t, err)
	blocks := regexp.MustCompile("(?ms)^```\\w+\n(.*?)^```$").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 4 {
		t.Fatalf("the page has %d code blocks, want 4", len(blocks))
	}
	n := neighbors{dir: t.TempDir()}
	require(t, os.CopyFS(n.dir, os.DirFS("testdata/next-to-kafka")))
	n.run(t, "mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=jars -DincludeScope=runtime")
	n.SecuredBroker = kafkatest.StartSecured(t)

	for team, protocol := range map[string]string{"shop": "classic", "till": "streams"} {
		t.Run("Streams with the "+protocol+" protocol", func(t *testing.T) {
			n.declare(t, strings.ReplaceAll(blocks[0][1], "shop", team))
			n.count(t, team, protocol)
		})
	}
	t.Run("Apicurio Registry", func(t *testing.T) {
		n.declare(t, blocks[1][1])
		n.declare(t, "    topics: [{name: avro}]\n    users: {avro: {read: [avro], write: [avro], groups: [avro]}}\n")
		n.roundTrip(t, blocks[2][1])
	})
	t.Run("the UI's declaration is valid", func(t *testing.T) { n.declare(t, blocks[3][1]) })
	log, err := os.ReadFile(n.Log)
	require(t, err)
	if denials := regexp.MustCompile(`.* is Denied .*`).FindAllString(string(log), 10); len(denials) > 0 {
		t.Errorf("the broker denied requests:\n%s", strings.Join(denials, "\n"))
	}
}

func require(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// declare creates the topics and users of a stack file's sections, and writes each user's client files.
func (n neighbors) declare(t *testing.T, sections string) {
	t.Helper()
	ctx := t.Context()
	c, err := parse.File(config.Source{Stack: "prod", Root: n.dir, Home: n.dir}, []byte(securedStack+sections))
	require(t, err)
	for _, topic := range c.Topics {
		require(t, n.Admin.Create(ctx, kafka.Topic{Name: topic.Name, Partitions: topic.Partitions, ReplicationFactor: topic.ReplicationFactor, Config: topic.Config}))
	}
	for _, u := range catalog.Inventory(c, n.dir).Users {
		login := adminapi.Login{User: u.Name, Password: access.NewPassword(), Mechanism: access.SCRAM512, Authority: n.CA}
		require(t, n.Admin.ChangeRules(ctx, access.Principal(u.Name), access.Batch{ACLs: u.ACLs}))
		require(t, n.Admin.SetPassword(ctx, u.Name, access.Password{Mechanism: login.Mechanism, Text: login.Password}))
		require(t, rollout.Wait(ctx, time.Minute, func(ctx context.Context) error { return n.Admin.Access().LogIn(ctx, n.Passwords, login) }, nil))
		_, err := client.Client{
			User: u.Name, Password: login.Password, Mechanism: login.Mechanism, Bootstrap: []string{n.Passwords}, Authority: n.CA, Dir: filepath.Join(n.dir, "client-"+u.Name),
		}.Write()
		require(t, err)
	}
}

func (n neighbors) shell(t *testing.T, script string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), "sh", "-ec", script)
	c.Dir, c.Env, c.SysProcAttr = n.dir, append(os.Environ(), "JAVA_TOOL_OPTIONS="+smallJVM), child.Bound(syscall.SysProcAttr{})
	return c
}

func (n neighbors) run(t *testing.T, script string) string {
	t.Helper()
	out, err := n.shell(t, script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// start runs a script, which must end with exec, until the test ends.
func (n neighbors) start(t *testing.T, script string, env ...string) {
	t.Helper()
	var out strings.Builder
	c := n.shell(t, script)
	c.Stdout, c.Stderr, c.Env = &out, &out, append(c.Env, env...)
	require(t, c.Start())
	t.Cleanup(func() {
		if _ = c.Wait(); t.Failed() { // the end of the test's context has killed it
			t.Log(out.String()[max(0, out.Len()-6000):])
		}
	})
}

// count runs the Streams application until it has committed its result and purged its repartition topic.
func (n neighbors) count(t *testing.T, team, protocol string) {
	config := sarama.NewConfig()
	config.Version, config.Producer.Return.Successes, config.Consumer.IsolationLevel = sarama.V3_6_0_0, true, sarama.ReadCommitted
	admin, err := sarama.NewClient([]string{n.Open}, config)
	require(t, err)
	defer admin.Close()
	producer, err := sarama.NewSyncProducerFromClient(admin)
	require(t, err)
	defer producer.Close()
	for _, item := range []string{"tea", "milk", "tea"} {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: team + ".orders", Value: sarama.StringEncoder(item)})
		require(t, err)
	}
	n.start(t, "exec java -cp 'jars/*' Counter.java "+team+" "+protocol)

	consumer, err := sarama.NewConsumerFromClient(admin)
	require(t, err)
	totals, err := consumer.ConsumePartition(team+".totals", 0, sarama.OffsetOldest)
	require(t, err)
	defer totals.Close()
	for total, deadline := "", time.After(programTimeout); total != "tea=2"; {
		select {
		case m := <-totals.Messages():
			total = string(m.Value)
		case <-deadline:
			t.Fatalf("the last total is %q, want tea=2", total)
		}
	}
	require(t, rollout.Wait(t.Context(), time.Minute, func(context.Context) error {
		if start, err := admin.GetOffset(team+".counter-values-repartition", 0, sarama.OffsetOldest); err != nil || start == 0 {
			return fmt.Errorf("the repartition topic is not purged: offset %d, %v", start, err)
		}
		return nil
	}, nil))
}

// roundTrip starts the registry with the page's script, and sends an Avro record through it.
func (n neighbors) roundTrip(t *testing.T, script string) {
	java, err := filepath.Abs("../../../../bin/openjdk21/bin")
	require(t, err)
	_, err = os.Stat(java)
	require(t, err)
	n.run(t, "tar xzf jars/apicurio-*.tar.gz; python3 -m venv venv; venv/bin/pip install --quiet --no-compile 'confluent-kafka[avro]==2.16.2'")
	port := child.Port(t)
	n.start(t, strings.Replace(script, "\njava ", "\nexec java ", 1), "PATH="+java+":"+os.Getenv("PATH"),
		fmt.Sprint("QUARKUS_HTTP_PORT=", port), fmt.Sprint("QUARKUS_MANAGEMENT_PORT=", child.Port(t)), "QUARKUS_OTEL_SDK_DISABLED=true")
	url := fmt.Sprintf("http://127.0.0.1:%d/apis/ccompat/v7", port)
	require(t, rollout.Wait(t.Context(), programTimeout, func(context.Context) error {
		response, err := (&http.Client{Timeout: time.Minute}).Get(url + "/subjects")
		if err != nil {
			return err
		}
		if _ = response.Body.Close(); response.StatusCode != http.StatusOK {
			return fmt.Errorf("the registry responds with %s", response.Status)
		}
		return nil
	}, nil))
	out := n.run(t, "venv/bin/python round_trip.py "+url)
	for _, want := range []string{"{'item': 'tea'}", "incompatible schema: 409"} {
		if !strings.Contains(out, want) {
			t.Errorf("got %s, want %s", out, want)
		}
	}
}
