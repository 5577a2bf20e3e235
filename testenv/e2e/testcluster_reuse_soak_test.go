//go:build soak

package e2e

import (
	"cmp"
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"weir/ops/testcluster"
	"weir/testenv"
)

//go:embed testdata/views.sh
var viewsScript string

// Each run makes random changes, and the next one must see the same cluster as the first one.
func TestReuse_LooksNew_Soak(t *testing.T) {
	rounds, seed := envInt(t, "WEIR_SOAK_ROUNDS", 3), uint64(envInt(t, "WEIR_SOAK_SEED", int(time.Now().Unix())))
	t.Logf("WEIR_SOAK_SEED=%d", seed)
	for i, c := range []struct {
		name, series, flags string
	}{
		{"secured", "4.4", "--include shop.yaml"},
		{"three brokers", "4.4", "--brokers 3"},
		{"KRaft 3.9", "3.9", "--kafka 3.9"},
		{"ZooKeeper", "3.9", "--zookeeper --brokers 2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, random := newReuser(t).in("tests"), rand.New(rand.NewPCG(seed, uint64(i)))
			flags := strings.Fields("--reuse " + c.flags)
			run := holdCluster(t, g.dir, flags...)
			dir, want := run.variables["WEIR_ROOT"], run.view(t, c.series)
			for round := range rounds {
				d := newDirtier(t, run.variables, c.series, random)
				d.run(t, round == 0)
				if round == 0 && run.view(t, c.series) == want {
					t.Fatalf("got no change from the first run\n%s", want)
				}
				d.cut()
				if round == 0 || random.IntN(2) == 0 {
					t.Log("killed: ", run.kill(t, g))
				} else {
					t.Log(run.end())
				}
				run = holdCluster(t, g.dir, flags...)
				if got := run.variables["WEIR_ROOT"]; got != dir {
					t.Fatalf("got another cluster, want a reset\n%s", run.end())
				}
				if got := run.view(t, c.series); got != want {
					t.Fatalf("got\n%s\nwant\n%s", got, want)
				}
			}
			newDirtier(t, run.variables, c.series, random).consumes(t)
		})
	}
}

// view returns the output of Kafka's tools.
func (r *heldRun) view(t *testing.T, series string) string {
	t.Helper()
	v, properties := r.variables, ""
	if user := v["KAFKA_FIXTURES_USER"]; user != "" {
		properties = fmt.Sprintf(`security.protocol=SASL_SSL
sasl.mechanism=%s
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;
ssl.truststore.type=PEM
ssl.truststore.certificates=%s`, v["KAFKA_SASL_MECHANISM"], user, v["KAFKA_FIXTURES_PASSWORD"],
			strings.ReplaceAll(v["KAFKA_CA_PEM"], "\n", `\n`))
	}
	machine := testenv.Machine{Stack: v["PULUMI_STACK"], Name: "kafka-1"}
	out, err := machine.Exec(t.Context(), "sh", "-c", viewsScript, "sh", v["KAFKA_BOOTSTRAP_SERVERS"], properties, series)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// See docs/troubleshooting.md#a-recreated-topic-has-old-settings. The first run deletes its own topic, so the reset
// never sees it.
func TestReuse_RestartRevivesNoSetting_Soak(t *testing.T) {
	newReuser(t)
	var c *testcluster.Cluster
	var admin *kadm.Client
	for _, config := range []map[string]*string{{"retention.ms": new("1000")}, nil} {
		if c != nil {
			_, err := admin.DeleteTopic(t.Context(), "again")
			if err = cmp.Or(err, c.Close()); err != nil {
				t.Fatal(err)
			}
		}
		c = mustStart(t, testcluster.Options{Reuse: true})
		admin = newDirtier(t, map[string]string{"KAFKA_BOOTSTRAP_SERVERS": c.Bootstrap}, "", nil).admin
		if _, err := admin.CreateTopic(t.Context(), 1, 1, config, "again"); err != nil {
			t.Fatal(err)
		}
	}
	for _, fault := range []string{testcluster.Kill, testcluster.Heal} {
		if err := c.Fault(t.Context(), fault, c.Machines[0]); err != nil {
			t.Fatal(err)
		}
	}
	produceTo(t, c, "again")
	found, err := admin.DescribeTopicConfigs(t.Context(), "again")
	isOld := func(c kadm.Config) bool { return c.Key == "retention.ms" && c.MaybeValue() == "1000" }
	if err != nil || found[0].Err != nil || slices.ContainsFunc(found[0].Configs, isOld) {
		t.Errorf("got %+v and error %v, want the default retention", found, err)
	}
}

// Both write to one topic, and expect offset 0.
func TestReuse_ServesPytestAndJUnit_Soak(t *testing.T) {
	g := newReuser(t).in("ide")
	g.must(t, 0, `cp "$REPO"/testenv/e2e/testdata/ide/* .
python3 -m venv venv
venv/bin/pip install --quiet --only-binary :all: pytest==9.2.0 confluent-kafka==2.16.2`)
	wantAll(t, g.must(t, 0, "venv/bin/pytest test_kafka.py"), "1 passed")
	wantAll(t, g.must(t, 0, "mvn --batch-mode test"), "Tests run: 1, Failures: 0, Errors: 0")
	eventually(t, "the JVM's run has ended", func() bool { return strings.Contains(g.must(t, 0, "ops test --list"), "idle") })
	wantAll(t, g.must(t, 0, "venv/bin/pytest test_kafka.py"), "1 passed")
	if got := g.must(t, 0, "ops test --stop"); strings.Count(got, "removed") != 1 {
		t.Errorf("got %q, want one cluster", got)
	}
}
