package temporary

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
	"weir/testenv/golden"
)

// generate returns a test cluster's config, and its stack file with the notes as comments.
func generate(t *testing.T, o keeper.Options, basePort int) (config.Config, string) {
	t.Helper()
	notes := ""
	o.Say = func(line string) { notes += "# " + line + "\n" }
	d, err := declare(t.Context(), o)
	if err != nil {
		t.Fatalf("%+v: %v", o, err)
	}
	text, err := d.file(slot{subnet: netip.MustParsePrefix("172.30.200.0/24"), basePort: basePort})
	if err != nil {
		t.Fatal(err)
	}
	c, err := parse.File(config.Source{Stack: "test-200", Root: t.TempDir()}, text)
	if err != nil {
		t.Fatalf("%+v: %v\n%s", o, err, text)
	}
	return c, notes + string(text)
}

func TestStackFile_ValidForEveryVersion(t *testing.T) {
	for _, name := range kafka.Supported() {
		for mode, ensemble := range map[kafka.Mode]bool{kafka.KRaft: false, kafka.ZooKeeper: true} {
			if !kafka.VersionOrDefault(name).Runs(mode) {
				continue
			}
			c, text := generate(t, keeper.Options{Brokers: 3, Version: name, ZooKeeper: ensemble}, 0)
			if c.Kafka.Version != name || len(c.Machines) != 3 || (c.ZooKeeper != nil) != ensemble || c.Machines[2].Address != "172.30.200.13" {
				t.Errorf("Kafka %s, %s: got\n%s", name, mode, text)
			}
		}
	}
}

func TestStackFile_Golden(t *testing.T) {
	for name, o := range map[string]keeper.Options{
		"user":    {Version: "4.4", User: "shop", Config: map[string]string{"message.max.bytes": "2000", "offsets.topic.num.partitions": "1"}},
		"like":    {Like: "testdata/Pulumi.prod.yaml", User: "shop"},
		"include": {Include: []string{"../temporary/testdata/shop.yaml"}, Brokers: 2},
	} {
		_, text := generate(t, o, 0)
		golden.File(t, "testdata/"+name+".golden", text)
	}
}

func TestStackFile_AdvertisesPublishedPorts(t *testing.T) {
	for protocol, o := range map[string]keeper.Options{"PLAINTEXT": {}, "SSL": {TLS: true}, "SASL_SSL": {User: "shop"}} {
		o.Brokers = 2
		c, _ := generate(t, o, 28000)
		inv := catalog.Inventory(c, "/project")
		got := fmt.Sprintln(inv.Machines[1].Host.PublishedPort, bootstrap(inv), inv.PublishedListener().Protocol)
		if want := "28024 [127.0.0.1:28023 127.0.0.1:28025] " + protocol + "\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The parser's fixtures cover every section of a stack file.
func TestStackFile_ValidForEveryModel(t *testing.T) {
	files, _ := filepath.Glob("../../../../infra/stack/parse/testdata/*.yaml")
	copied := 0
	for _, file := range files {
		m, err := readStack(t.Context(), file)
		if err != nil {
			continue // it is invalid, or has no brokers
		}
		o := keeper.Options{Like: file}
		for name := range m.Users {
			o.User = max(o.User, name)
		}
		for o.Brokers = 1; o.Brokers <= 3; o.Brokers++ {
			if c, text := generate(t, o, 0); len(c.Users) != len(m.Users)+min(1, len(m.Users)) { // with the fixtures user
				t.Errorf("%s has %d users, but its copy is\n%s", file, len(m.Users), text)
			}
		}
		copied++
	}
	if copied < 20 {
		t.Errorf("only %d of %d fixtures were copied", copied, len(files))
	}
}

func TestOptions_RejectsInvalid(t *testing.T) {
	const prod, team = "testdata/Pulumi.prod.yaml", "testdata/shop.yaml"
	for want, o := range map[string]keeper.Options{
		"between 1 and 9, got 10":           {Brokers: 10},
		"unsupported Kafka version 9.9":     {Version: "9.9"},
		"ZooKeeper mode is not supported":   {Version: kafka.Newest, ZooKeeper: true},
		"KRaft mode is not supported":       {Version: "0.8.2.1"},
		"between 1 and 9, got -1":           {Brokers: -1},
		"unsupported Kafka version 4.4.0.0": {Version: "4.4.0.0"},
		"with users requires KRaft":         {Include: []string{team}, ZooKeeper: true},
		"declares several users":            {Like: prod},
		"declares no user shpo":             {Like: prod, User: "shpo"},
		"cannot be combined":                {Like: prod, Include: []string{team}},
		"use --include":                     {Like: team},
		"cannot read stack absent":          {Like: "absent"},
		"--include: absent.yaml":            {Include: []string{"absent.yaml"}},
	} {
		o.Say = func(string) {}
		if _, err := declare(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", o, err, want)
		}
	}
}

func TestOptions_NotesMisspelledSetting(t *testing.T) {
	_, text := generate(t, keeper.Options{Config: map[string]string{"log.retention.hourz": "1", "num.partitions": "2"}}, 0)
	if want := "no broker setting log.retention.hourz; did you mean log.retention.hours?"; !strings.Contains(text, want) || strings.Count(text, "# ") != 1 {
		t.Errorf("got\n%s\nwant only the note %q", text, want)
	}
}
