package kafka_test

import (
	"maps"
	"reflect"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/provision/machine/properties"
)

const (
	metadataListener = "remote.log.metadata.manager.listener.name"
	metadataClient   = "rlmm.config.remote.log.metadata.common.client."
	pluginKeystore   = "client.quota.callback.static.kafka.admin.ssl.keystore.location"
	pluginTruststore = "client.quota.callback.static.kafka.admin.ssl.truststore.location"
)

func serverSettings(t *testing.T, state machine.State) map[string]string {
	t.Helper()
	settings, err := properties.Parse(kafkatest.File(t, state, "server.properties").Content)
	if err != nil {
		t.Fatal(err)
	}
	return settings
}

func TestPluginStores_FollowTheCA(t *testing.T) {
	before, after := kafkatest.SecuredDedicated("the old CA"), kafkatest.SecuredDedicated("the new CA")
	stores := func(mark string) map[string]string {
		return map[string]string{pluginKeystore: "/etc/weir/kafka/broker-" + mark + ".pem", pluginTruststore: "/etc/weir/kafka/authority-" + mark + ".pem"}
	}
	before.Config = stores(before.WithDefaults().TLS.AuthorityMark)
	literal := statesOf(t, before)
	for _, after.Config = range []map[string]string{before.Config, stores("current")} {
		got := serverSettings(t, statesOf(t, after)["m2"])
		if got[pluginKeystore] != got["ssl.keystore.location"] || got[pluginTruststore] != got[kafka.TruststoreKey] {
			t.Errorf("%v: the plugin uses %s and %s, but the broker uses %s", after.Config, got[pluginKeystore], got[pluginTruststore], got["ssl.keystore.location"])
		}
	}
	if got := serverSettings(t, literal["m2"])[pluginKeystore]; got != before.Config[pluginKeystore] {
		t.Errorf("the path %s became %s, which restarts the broker", before.Config[pluginKeystore], got)
	}
	if before.Config = stores("current"); !reflect.DeepEqual(statesOf(t, before), literal) {
		t.Error("switching to the stable paths changes the machines")
	}
	if read, err := kafka.Read(textsOf(literal["m2"]), before.Version, ""); err != nil || !maps.Equal(read.Config, before.Config) {
		t.Errorf("read back %v, %v", read.Config, err)
	}
}

func TestMetadataListener_FollowsInterBrokerListener(t *testing.T) {
	for name, s := range map[string]kafka.Spec{
		"plaintext": kafkatest.Combined("4.4.0"), "TLS": kafkatest.Encrypted("a CA"), "secured": kafkatest.Secured("a CA"), "custom": secured(),
	} {
		s.Config = maps.Collect(maps.All(s.Config))
		delete(s.Config, "listener.name.internal.ssl.keystore.type") // Read omits the inferred types
		delete(s.Config, "ssl.truststore.type")
		s.Config[metadataListener], s.Config[metadataClient+"ssl.protocol"] = "inter-broker", "TLSv1.3"
		final := statesOf(t, s)
		for _, states := range append(kafka.IntermediateStates(s), final) {
			got := serverSettings(t, states["m2"])
			if got[metadataListener] != got["inter.broker.listener.name"] {
				t.Errorf("%s: tiered storage uses %s, but the brokers use %s", name, got[metadataListener], got["inter.broker.listener.name"])
			}
			for _, key := range []string{"ssl.keystore.location", "ssl.keystore.password", kafka.TruststoreKey} {
				if got[metadataListener] != kafka.Plaintext && got[metadataClient+key] != got[key] {
					t.Errorf("%s: got %s=%s, want %s", name, key, got[metadataClient+key], got[key])
				}
			}
		}
		if read, err := kafka.Read(textsOf(final["m2"]), s.Version, ""); err != nil || !maps.Equal(read.Config, s.Config) || !maps.Equal(read.Secrets, s.Secrets) {
			t.Errorf("%s: read back %v, %v; want %v", name, read.Config, err, s.Config)
		}
	}
}

func TestValidate_PluginClients(t *testing.T) {
	for _, c := range []struct {
		spec             kafka.Spec
		key, value, want string
	}{
		{kafkatest.Secured("a CA"), metadataListener, "PLAINTEXT", "the brokers have no listener PLAINTEXT; use inter-broker"},
		{kafkatest.Secured("a CA"), metadataListener, "CONTROLLERS", "the brokers have no listener CONTROLLERS"},
		{kafkatest.Secured("a CA"), metadataListener, "brokers", ""},
		{kafkatest.Combined("4.4.0"), metadataListener, "PLAINTEXT", ""},
		{kafkatest.Combined("4.4.0"), pluginTruststore, "/etc/weir/kafka/authority-current.pem", "exists only with tls"},
	} {
		c.spec.Config = map[string]string{kafka.TieredStorageKey: "true", c.key: c.value}
		if err := kafka.Validate(c.spec).Err(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s=%s: got %v, want %q", c.key, c.value, err, c.want)
		}
	}
}
