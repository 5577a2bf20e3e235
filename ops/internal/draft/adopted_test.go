package draft

import (
	"testing"

	"weir/infra/stack/config"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
	"weir/testenv/golden"
)

func everyAdoptedKey() Adopted {
	k := kafka.Spec{
		Version: "4.4.0", Mode: kafka.KRaft, Voters: []string{"no", "a"}, OpenFiles: 524_288,
		Brokers:           []kafka.Broker{{Machine: "no", ID: 1, Bind: "::"}, {Machine: "a", ID: 2}},
		Controllers:       []kafka.Controller{{Machine: "z", ID: 7}, {Machine: "007", ID: 8}},
		ControllerDataDir: "/srv/kraft", ControllerHeap: "1g",
		ControllerConfig: map[string]string{"ssl.client.auth": "required", "num.io.threads": "4"},
		Secrets:          map[string]string{"ssl.keystore.password": "x", "ssl.key.password": "y"},
		Overrides: []kafka.Override{
			{Machines: []string{"a", "no"}, Heap: "2g", JVMOptions: "-Dx=a,b", DataDirs: []string{"/disk1"}},
			{Machines: []string{"a"}, Config: map[string]string{"num.io.threads": "16"}},
		},
		ExternalListeners: []kafka.ExternalListener{
			{Name: "OUTSIDE", Port: 9192, Protocol: "SSL", Bind: "0.0.0.0", Advertised: "{machine}.example.org"},
			{Name: "NAT", Port: 9193, Protocol: "SSL", Machines: map[string]string{"no": "n:1", "a": "n:2"}},
		},
	}
	k.Layout = k.Layout.On("/disk1", "/disk2")
	k.Config = map[string]string{"log.cleanup.policy": "compact,delete", "x.empty": "", "x.flag": "true", "x.n": "007"}
	k.Listen([]kafka.Listener{
		{Name: "BROKER", Port: 9091, Protocol: "SASL_SSL"}, {Name: "CONTROLLER", Port: 9093, Protocol: "SSL"},
	})
	users := map[string]config.User{"shop": {Read: []string{"orders"}}}
	return Adopted{Found: adopt.Found{Kafka: k}, Archive: "kafka.tgz", SHA256: "12ab", Users: users}
}

func TestAdopted_KRaftGolden(t *testing.T) {
	sections, err := everyAdoptedKey().Sections()
	if err != nil {
		t.Fatal(err)
	}
	golden.File(t, "testdata/adopted-kraft.golden", sections)
}
