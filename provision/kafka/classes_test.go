package kafka_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestEnsureClassArchive(t *testing.T) {
	for _, c := range []struct{ version, options, path string }{
		{"3.9.2", "", "/var/cache/weir/kafka-3.9.2.jsa"},
		{"3.9.2", "-XX:+UseSerialGC -XX:AOTCache=/var/cache/a.aot", ""},
		{"3.9.2", "-XX:+UseSerialGC -XX:SharedArchiveFile=/var/cache/a.jsa -Xss1m", "/var/cache/a.jsa"},
		{"4.4.0", "-XX:SharedArchiveFile=/it's", "/it's"},
		{"0.8.2.1", "-XX:SharedArchiveFile=/var/cache/a.jsa", ""}, // this version has no class list
	} {
		s := kafkatest.Spec()
		s.Version, s.Release.Version, s.JVMOptions = c.version, c.version, c.options
		m := remotetest.New("m1").On(func(remote.Script) bool { return true }, func(remote.Script, []byte) (remote.Result, error) { return remote.Result{}, nil })
		if err := s.KeepClasses(t.Context(), m); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
		ran := m.Scripts()
		if (len(ran) > 0) != (c.path != "") {
			t.Errorf("%+v: %d scripts ran", c, len(ran))
		}
		if len(ran) == 0 {
			continue
		}
		if !strings.Contains(ran[0].Text, "archive="+remote.Quote(c.path)+"\n") {
			t.Errorf("%+v: the script has no such path:\n%s", c, ran[0].Text)
		}
		list, err := gzip.NewReader(bytes.NewReader(ran[0].Stdin))
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(list)
		for _, class := range []string{"kafka/Kafka$", "org/apache/kafka/controller/QuorumController"} {
			if err != nil || !strings.Contains(string(text), "\n"+class+"\n") {
				t.Errorf("%+v: %s is not among %d bytes of classes, %v", c, class, len(text), err)
			}
		}
	}
}
