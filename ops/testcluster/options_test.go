package testcluster

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/provision/kafka"
)

// Every supported version must produce a valid stack file in each mode that it supports.
func TestStackFile_ValidForEveryVersion(t *testing.T) {
	for _, name := range kafka.Supported() {
		version, _ := kafka.LookUp(name)
		for mode, ensemble := range map[kafka.Mode]bool{kafka.KRaft: false, kafka.ZooKeeper: true} {
			if !version.Runs(mode) {
				continue
			}
			o := Options{Brokers: 3, Version: name, ZooKeeper: ensemble}
			if err := o.complete(); err != nil {
				t.Fatal(err)
			}
			text := o.file(netip.MustParsePrefix("172.30.200.0/24"))
			c, err := stack.ParseFile(stack.Source{Stack: "test-200", Root: t.TempDir()}, text)
			if err != nil {
				t.Errorf("Kafka %s, %s: %v\n%s", name, mode, err, text)
				continue
			}
			if c.Kafka.Version != name || len(c.Machines) != 3 || (c.ZooKeeper != nil) != ensemble || c.Machines[2].Address != "172.30.200.13" {
				t.Errorf("Kafka %s, %s: got %+v", name, mode, c.Kafka)
			}
		}
	}
}

func TestStackFile_AppliesUserAndConfig(t *testing.T) {
	o := Options{Version: "4.4", User: "franz", Config: map[string]string{"message.max.bytes": "2000", "offsets.topic.num.partitions": "1"}}
	if err := o.complete(); err != nil || o.Version != kafka.Newest {
		t.Fatalf("version 4.4 is %s, %v, want %s", o.Version, err, kafka.Newest)
	}
	text := o.file(netip.MustParsePrefix("172.30.200.0/24"))
	c, err := stack.ParseFile(stack.Source{Stack: "test-200", Root: t.TempDir()}, text)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if c.Kafka.Security == nil || len(c.Users["franz"].ACLs) != 4 || c.Kafka.Config["message.max.bytes"] != "2000" || c.Kafka.Config["offsets.topic.num.partitions"] != "1" {
		t.Errorf("got %+v and users %+v", c.Kafka, c.Users)
	}
}

func TestOptions_RejectsInvalid(t *testing.T) {
	for want, o := range map[string]Options{
		"between 1 and 9, got 10":           {Brokers: 10},
		"unsupported Kafka version 9.9":     {Version: "9.9"},
		"ZooKeeper mode is not supported":   {Version: kafka.Newest, ZooKeeper: true},
		"KRaft mode is not supported":       {Version: "0.8.2.1"},
		"between 1 and 9, got -1":           {Brokers: -1},
		"unsupported Kafka version 4.4.0.0": {Version: "4.4.0.0"},
	} {
		if err := o.complete(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", o, err, want)
		}
	}
}

// Concurrent clusters get separate names, subnets and directories, and released ones are reused.
func TestReserve_AllocatesDistinctSlots(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	first, err := reserve()
	if err != nil {
		t.Fatal(err)
	}
	second, err := reserve()
	if err != nil {
		t.Fatal(err)
	}
	defer second.release()
	if first.Name == second.Name || first.subnet == second.subnet || first.Dir == second.Dir {
		t.Errorf("two clusters are %+v and %+v", first, second)
	}
	if err := os.RemoveAll(first.Dir); err != nil { // simulate Close
		t.Fatal(err)
	}
	first.release()
	third, err := reserve()
	if err != nil {
		t.Fatal(err)
	}
	defer third.release()
	if third.Name != first.Name {
		t.Errorf("after %s was given back, the next is %s", first.Name, third.Name)
	}
}
