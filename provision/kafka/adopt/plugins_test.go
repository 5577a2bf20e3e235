package adopt

import (
	"strings"
	"testing"
)

func TestEvaluate_KeepsSettingsOfPlugins(t *testing.T) {
	const key, class, classPath = "client.quota.callback.class", "io.strimzi.kafka.quotas.StaticQuotaCallback", "remote.log.storage.manager.class.path"
	m := withPasswords()
	for i := range m {
		for n := range m[i].Servers {
			m[i].Servers[n].Config += key + "=" + class + "\n" + classPath + "=/opt/tiered/*\n"
		}
	}
	found, problems := Evaluate(m)
	if err := problems.Err(); err != nil || found.Kafka.Config[key] != class {
		t.Fatalf("got %v and the settings %v", err, found.Kafka.Config)
	}
	for _, want := range []string{key + " needs " + class, classPath + " refers to JARs"} {
		if notes := strings.Join(found.BehaviorChanges, "\n"); strings.Count(notes, want) != 1 {
			t.Errorf("want %q once in:\n%s", want, notes)
		}
	}
}
