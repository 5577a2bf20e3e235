package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.yaml.in/yaml/v3"

	"weir/jobs/popularity/store/postgres/postgrestest"
	"weir/testenv"
	"weir/testenv/child"
)

// securedBroker is the kafka section of a secured cluster with one broker, on the machine %s.
const securedBroker = `kafka:
  mode: kraft
  version: 4.4.0
  brokers: {%s: 0}
  heap: 384m
  jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
  tls: {}
  security: {}
`

// sshStack is a stack on bare machines. Several can share one subnet, which the ends of a mirror need.
type sshStack struct{ project }

// newSSHStack creates the numbered machines. If the test fails, it logs the warnings of their Connect workers.
func newSSHStack(t *testing.T, name string, numbers ...int) sshStack {
	t.Helper()
	s := sshStack{newProject(t, name).withBareMachines(t, numbers...)}
	t.Cleanup(func() {
		for _, m := range s.machines {
			if t.Failed() {
				log, _ := m.Exec(cleanupContext(t), "sh", "-c", `journalctl -o cat -u 'weir-connect*' | grep -Ev '\] INFO |^\s|^\*' | cut -c1-400 | tail -n 30`)
				t.Logf("Connect on %s:\n%s", m.Name, log)
			}
		}
	})
	return s
}

// stackFile returns a stack file with the machines, the given sections, and the current file's secrets.
func (s sshStack) stackFile(t *testing.T, sections string) string {
	t.Helper()
	text := "ssh: {privateKeyFile: " + s.machines[0].PrivateKeyFile + "}\nmachines:\n"
	for _, m := range s.machines {
		text += fmt.Sprintf("  - {name: %s, address: %s, hostKey: %q}\n", m.Name, m.Address, m.HostKey)
	}
	var file struct {
		Salt   string         `yaml:"encryptionsalt,omitempty"`
		Config map[string]any `yaml:"config"`
	}
	file.Config = map[string]any{}
	var section any
	existing, _ := os.ReadFile(s.filePath()) // there is none at first
	if err := yaml.Unmarshal(existing, &file); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte(text+sections), &section); err != nil {
		t.Fatal(err)
	}
	file.Config["weir:cluster"] = section
	out, err := yaml.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

// connectorDescription is the part of ops connector describe that the tests read.
type connectorDescription struct {
	State  string
	Config map[string]string
	Tasks  []struct{ State, Machine string }
}

func (s sshStack) connector(t *testing.T, name string) (d connectorDescription) {
	t.Helper()
	if err := json.Unmarshal([]byte(s.mustOps(t, 0, "connector", "describe", name, "-o", "json").stdout), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// machineOfTask returns the machine that runs a connector's first task.
func (s sshStack) machineOfTask(t *testing.T, name string) testenv.Machine {
	t.Helper()
	tasks := s.connector(t, name).Tasks
	for _, m := range s.machines {
		if len(tasks) > 0 && m.Name == tasks[0].Machine {
			return m
		}
	}
	t.Fatalf("connector %s: got the tasks %v, want one on a machine of the stack", name, tasks)
	return testenv.Machine{}
}

// shopDatabase is a PostgreSQL server that the bare machines can reach.
type shopDatabase struct {
	*postgrestest.Server
	url string
}

// newShopDatabase starts a server with the user shop. The machines' network must exist.
func newShopDatabase(t *testing.T, password string) shopDatabase {
	t.Helper()
	db := shopDatabase{Server: &postgrestest.Server{Host: bareAddress(t, 1), Port: child.Port(t)}}
	t.Cleanup(db.Stop)
	db.url = db.URL(t)
	db.mustExec(t, "create role shop superuser login replication password '"+password+"'")
	return db
}

func (db shopDatabase) query(ctx context.Context, sql string) (value string, err error) {
	conn, err := pgx.Connect(ctx, db.url)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	rows, err := conn.Query(ctx, sql)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	for rows.Next() && err == nil {
		err = rows.Scan(&value)
	}
	if err != nil {
		return "", err
	}
	return value, rows.Err()
}

func (db shopDatabase) mustExec(t *testing.T, sql string) {
	t.Helper()
	if _, err := db.query(t.Context(), sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}

// insertOrders inserts 100 rows a second, and ignores an outage. The returned function stops it.
func (db shopDatabase) insertOrders(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for tick := time.Tick(500 * time.Millisecond); ctx.Err() == nil; <-tick {
			// Not canceled, so that no insert can commit after stop has returned.
			_, _ = db.query(context.WithoutCancel(ctx), "insert into public.orders (item) select md5(random()::text) from generate_series(1, 50)")
		}
	})
	return func() { cancel(); wg.Wait() }
}

// digestOfOrders returns the number of rows and a checksum of their contents.
const digestOfOrders = "select count(*) || ' rows, ' || md5(string_agg(id || item, ',' order by id)) from public.orders"
