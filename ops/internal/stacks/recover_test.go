package stacks

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
)

func TestRecover_WritesMinimalStackFile(t *testing.T) {
	d := draft.Draft{
		Machines: []config.Machine{{Name: "prod-1", Address: "db-2.example", User: "fams"}, {Name: "prod-2", Address: "192.168.1.1"}},
		SSH:      config.SSH{User: "root", PrivateKeyFile: "~/.ssh/id_ed25519", KnownHosts: "~/.ssh/known_hosts"},
	}
	d.SetRecovered(survey.Recovered{
		Reached: map[string]string{"db-1": "192.168.1.1", "db-2": "db-2.example"},
		Config: config.Config{
			Name: "forum",
			Machines: []config.Machine{
				{Name: "db-1", Address: "192.168.1.1"},
				{Name: "db-2", Address: "192.168.1.2", Architecture: "arm64", Rack: "010"},
				{Name: "db-3", Address: "192.168.1.3"},
			},
			OS:        config.OS{Swappiness: "keep"},
			ZooKeeper: &config.ZooKeeper{},
			Kafka: &config.Kafka{
				Brokers: map[string]int32{"db-1": 7, "db-2": 0},
				Config:  config.Settings{"log.retention.hours": "48", "odd": "3.0", "compression.type": "zstd"},
			},
			Topics: []config.Topic{{Name: "clicks", Partitions: 3, Config: config.Settings{"retention.ms": "604800000"}}},
			Jobs:   []config.Job{{Name: "producer", Kind: "producer", Machine: "db-1", Topic: "clicks", Args: config.Settings{"seed": "7"}}},
		},
	})
	text, err := d.YAML("prod")
	if err != nil {
		t.Fatal(err)
	}
	const want = "# Configuration of stack prod. After editing it, run `ops preview --stack prod`\n" + `config:
  weir:cluster:
    name: forum
    machines:
      - {name: db-1, address: 192.168.1.1}
      - {name: db-2, address: 192.168.1.2, sshAddress: db-2.example, user: fams, architecture: arm64, rack: "010"}
      - {name: db-3, address: 192.168.1.3}
    ssh:
      user: root
      privateKeyFile: ~/.ssh/id_ed25519
      knownHosts: ~/.ssh/known_hosts
    os:
      swappiness: keep
    zookeeper: {}
    kafka:
      brokers: {db-2: 0, db-1: 7}
      config:
        compression.type: zstd
        log.retention.hours: 48
        odd: "3.0"
    topics:
      - {name: clicks, partitions: 3, config: {retention.ms: 604800000}}
    jobs:
      - {name: producer, kind: producer, machine: db-1, topic: clicks, args: {seed: 7}}
`
	if string(text) != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}

func TestRecover_KeepsForwardedPorts(t *testing.T) {
	d := draft.Draft{Machines: []config.Machine{
		{Address: "10.0.0.2", SSHAddress: "127.0.0.1", Port: 2222},
		{Address: "10.0.0.1", SSHAddress: "127.0.0.1", Port: 2221},
	}}
	d.SetRecovered(survey.Recovered{
		Reached: map[string]string{"db-1": "10.0.0.1"},
		Config:  config.Config{Machines: []config.Machine{{Name: "db-1", Address: "10.0.0.1"}}},
	})
	want := config.Machine{Name: "db-1", Address: "10.0.0.1", SSHAddress: "127.0.0.1", Port: 2221}
	if d.Machines[0] != want {
		t.Errorf("got %+v, want %+v", d.Machines[0], want)
	}
}

func TestShowRecovered_ListsNodesPerMachine(t *testing.T) {
	p := drive.Project{Root: t.TempDir()}
	const text = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, version: 4.4.0, brokers: {a: 0, b: 1}, controllers: {b: 3001, c: 3002}}
`
	if err := os.WriteFile(filepath.Join(p.Root, "Pulumi.prod.yaml"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	a, _ := apptest.WithInput(t, "")
	var shown strings.Builder
	a.Stack, a.Console.Out = "prod", &shown
	if err := (commands{a}).showRecovered(p, survey.Recovered{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`a +10.0.0.1 +0\n`, `b +10.0.0.2 +1, controller 3001\n`, `c +10.0.0.3 +controller 3002\n`} {
		if !regexp.MustCompile(want).MatchString(shown.String()) {
			t.Errorf("want %s in:\n%s", want, shown.String())
		}
	}
}
