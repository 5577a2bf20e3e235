package connect

import (
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/release/plugin"
	"weir/testenv/golden"
)

func validSpec(t *testing.T) Spec {
	t.Helper()
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	own, err := ca.Issue("10.0.0.1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return Spec{
		Cluster: "shop", Workers: []jvm.Node{{Machine: "m1", Address: "10.0.0.1"}}, KafkaVersion: "4.4.0", Bootstrap: []string{"10.0.0.1:9094", "10.0.0.2:9094"},
		Release: machine.Release{Name: "kafka", Version: "4.4.0", Root: "/opt/weir/connect", Digest: strings.Repeat("a", 64)},
		Login:   "security.protocol=SSL\nssl.keystore.key=a private key\n", CA: ca.Certificate, CAKey: ca.Key, Certificates: map[string]certificate.Pair{"m1": own},
	}
}

func stateOf(t *testing.T, s Spec) machine.State {
	t.Helper()
	states, err := States(s)
	if err == nil {
		err = states["m1"].Validate()
	}
	if err != nil {
		t.Fatal(err)
	}
	return states["m1"]
}

func TestStates_Golden(t *testing.T) {
	s := validSpec(t)
	for _, s.KafkaVersion = range []string{"3.9.2", "4.4.0"} {
		for _, f := range stateOf(t, s).Files {
			if strings.Contains(f.Content, "a private key") && (!f.Secret || f.Mode != 0o640) {
				t.Errorf("%s has the credentials, with mode %o", f.Path, f.Mode)
			}
			if !f.Secret && !f.NoDiff && (s.KafkaVersion == "4.4.0" || strings.HasSuffix(f.Path, "log4j.properties")) {
				golden.Compare(t, path.Base(f.Path), f.Content)
			}
		}
	}
}

// The encoding of a key store is normally random, which would restart the workers on every run.
func TestStates_AreDeterministic(t *testing.T) {
	if s := validSpec(t); !reflect.DeepEqual(stateOf(t, s), stateOf(t, s)) {
		t.Error("the same spec yields different states")
	}
}

func TestStates_AnotherWorkerRestartsNone(t *testing.T) {
	s := validSpec(t)
	before := stateOf(t, s)
	s.Workers = append(s.Workers, jvm.Node{Machine: "m2", Address: "10.0.0.2"})
	if plan := machine.Diff("m1", stateOf(t, s), before.Applied()); plan.Interrupts() || len(plan.Steps) == 0 {
		t.Errorf("got the steps %v, want only a change of the fence", plan.Steps)
	}
}

func TestRead_InvertsStates(t *testing.T) {
	for _, want := range []Installed{
		{Address: "10.0.0.1"},
		{Address: "10.0.0.1", JVMOptions: "-Da=b"},
		{Address: "10.0.0.1", Config: map[string]string{extensionsKey: "a.Extension"}},
		{
			Address: "10.0.0.1", Port: 9083, Heap: "2g", JVMOptions: "-XX:+UseSerialGC -Da=b",
			Config: map[string]string{ExactlyOnceKey: "disabled", "x": "y"}, Plugins: []plugin.Plugin{{Name: "p", Maven: []string{"g:a:1"}}},
		},
	} {
		s := validSpec(t)
		s.Port, s.Heap, s.JVMOptions, s.Config, s.Plugins = want.Port, want.Heap, want.JVMOptions, want.Config, want.Plugins
		texts := map[string]string{}
		for _, f := range stateOf(t, s).Files {
			texts[f.Path] = f.Content
		}
		got, err := Read(texts)
		if len(got.Config) == 0 {
			got.Config = nil
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

func TestRelease_EverySeriesHasMirrorMaker(t *testing.T) {
	for _, v := range kafka.AllSeries() {
		if !v.Features.Has(kafka.Transactions) {
			continue
		}
		base, err := kafka.Release(v.Name)
		if err != nil {
			t.Fatal(err)
		}
		lock, err := Release(base, nil, "")
		if err != nil || !slices.ContainsFunc(lock.Items, func(i release.Item) bool { return strings.HasPrefix(i.Place, "plugins/mirror/connect-mirror-client-") }) {
			t.Errorf("Kafka %s: %v; run go generate ./provision/connect", v.Name, err)
		}
	}
}

// Workers of an earlier weir have neither the fence nor the CA's key, and another supervisor.
func TestStates_AuxiliaryFilesRestartNoWorker(t *testing.T) {
	want := stateOf(t, validSpec(t))
	earlier := want
	earlier.Files = slices.DeleteFunc(slices.Clone(want.Files), func(f machine.File) bool {
		name := strings.ToLower(path.Base(f.Path))
		return f.Path == caFile || strings.Contains(name, "fence") || strings.Contains(name, "supervis")
	})
	if plan := machine.Diff("m1", want, earlier.Applied()); plan.Interrupts() || len(plan.Steps) == 0 {
		t.Errorf("got the steps %v, want new files without a restart", plan.Steps)
	}
}
