package startcheck

import (
	"embed"
	"strings"
	"testing"

	"weir/provision/kafka/internal/javasource"
)

//go:embed java testdata/Rules.java
var withRules embed.FS

// The rules need the classes of the ZooKeeper mode, whose client is not part of Kafka 4.
func TestCheck_Rules_WithJVM(t *testing.T) {
	m := newTestMachine(t).withRelease(t, "3.9.2")
	m.write(t, "Rules.java", javasource.Join(withRules, "testdata/Rules.java", "java/*.java", "java/zookeeper/*.java"))
	out := m.shell(t, "java -XX:TieredStopAtLevel=1 -cp 'release/libs/*' Rules.java 2>errors || cat errors")
	if out != "done\n" {
		t.Errorf("got failures:\n%s", strings.TrimSuffix(out, "done\n"))
	}
}
