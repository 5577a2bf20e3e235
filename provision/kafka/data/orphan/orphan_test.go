package orphan

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/client/registry/registrytest"
	"weir/provision/machine"
)

const oldID, newID = "r94aUqn2S0K-nWJ2VJJt4g", "AAAAUqn2S0K-nWJ2VJJt4g"

func shell(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.Command("sh", "-c", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

// listIn lists two brokers in dir, which have the topics a.b and a.b-0. ZooKeeper has the second, and the given znodes.
func listIn(t *testing.T, dir string, znodes map[string]string) (listing, *registrytest.Ensemble) {
	ensemble := &registrytest.Ensemble{}
	ensemble.Put("/k/brokers/topics", "")
	ensemble.Put("/k/brokers/topics/a.b-0", "{}")
	for path, data := range znodes {
		ensemble.Put(path, data)
	}
	l := listing{ensemble: registry.Registry{Dialer: ensemble}, byTopic: map[string][]replica{}}
	for _, id := range []string{"1", "2"} {
		l.add("m"+id, shell(t, dir, "unit=u id="+id+`
			printf 'broker.id=%s\nlog.dirs=%s\nzookeeper.connect=z:2181/k\n' $id "$PWD/$id" >config
			for r in a.b-0 a.b-0-0 x-0.1f-delete x-0.1f-stray; do mkdir -p $id/$r; : >>$id/$r/0.log; done
			printf 'version: 0\ntopic_id: `+oldID+`' >$id/a.b-0/partition.metadata
			printf 'broker.id=%s\ncluster.id=`+oldID+`\n' $id >$id/meta.properties
			systemctl() { echo "ExecStart={ path=/kafka-server-start.sh ; argv[]=/kafka-server-start.sh $PWD/config ; }"; }
			`+listScript))
	}
	return l, ensemble
}

func findIn(t *testing.T, dir string, znodes map[string]string) map[string]Topic {
	l, _ := listIn(t, dir, znodes)
	found, err := l.orphans(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestOrphans_RealShell(t *testing.T) {
	const znode = "/k/brokers/topics/a.b"
	for name, c := range map[string]struct{ path, data, want string }{
		"same id":               {znode, `{"topic_id":"` + oldID + `","partitions":{"0":[1,2]}}`, ""},
		"no id":                 {znode, `{"partitions":{"0":[1,2]}}`, ""},
		"another replica works": {znode, `{"topic_id":"` + newID + `","partitions":{"0":[1,3]}}`, ""},
		"migration":             {"/k/controller", `{"kraftControllerEpoch":3}`, ""},
		"recreated":             {znode, `{"topic_id":"` + newID + `","partitions":{"0":[1,2]}}`, "a.b"},
		"deleted znode":         {"/k/controller", `{"kraftControllerEpoch":-1}`, "a.b"},
	} {
		found := findIn(t, t.TempDir(), map[string]string{c.path: c.data})
		if got := strings.Join(slices.Sorted(maps.Keys(found)), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFixes_RealShell(t *testing.T) {
	dir := t.TempDir()
	topic := findIn(t, dir, nil)["a.b"]
	if got := topic.Fixes()[0]; !strings.Contains(got, "`ops topic recover a.b`") {
		t.Errorf("got the fix %q, want ops topic recover", got)
	}
	topic.replicas = topic.replicas[:1]
	if got := shell(t, dir, strings.ReplaceAll(topic.setAsideScript(), machine.AsideDir, "aside")+"; ls aside/*"); got != "a.b-0\n" {
		t.Errorf("got %q set aside, want only a.b-0", got)
	}
}
