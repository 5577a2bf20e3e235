package stack_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"weir/infra/stack/catalog"
	internal "weir/infra/stack/config"
	"weir/infra/stack/stacktest"
)

// rareKeys sets keys that no other stack file of the round trip has.
const rareKeys = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka:
      mode: kraft
      version: 4.4.0
      tls: {}
      externalListeners: [{name: NAT, port: 9192, machines: {a: a.example.org, b: nat.example.org}}]
      security:
        oauth:
          issuer: https://login.example.org
          jwksUrl: https://login.example.org/keys
          audience: kafka
          tokenUrl: https://login.example.org/token
          scope: kafka
          requestAudience: true
    connect:
      mirrors: [{name: old, from: {bootstrap: "10.0.1.5:9092"}, topics: [orders], merge: true}]
    topicRules: {maxPartitions: 100}
    topics: [{name: t, needsAllReplicas: true}]
    users: {shop: {authentication: mtls, unmonitored: true, read: [t]}}
`

func TestUnrecoverableKeys(t *testing.T) {
	const want = "java.install, os.skipChecks, include, topicRules, requireConfirmation, verify, hideInventory, " +
		"topic.needsAllReplicas, externalUsers, user.unmonitored, every deleteData, " +
		"and under kafka: receipt, balance, balanceTraffic, raiseLevels, maxConcurrentRestarts, rebuildThrottle, " +
		"minHealthySeconds, beforeRestart, afterRestart, hookTimeoutSeconds, tls.authority and tls.sign"
	if got := catalog.UnrecoverableKeys(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// valuesWith returns the values of a config whose rows have the given recovery, which they may inherit from a section.
func valuesWith(c *internal.Config, recovery internal.Recovery) []stacktest.Value {
	rows := map[string]internal.Recovery{}
	for _, key := range catalog.Keys() {
		rows[key.Name] = key.Recovery
	}
	return slices.DeleteFunc(stacktest.Values((*internal.Config)(c)), func(v stacktest.Value) bool {
		own := internal.Recovered
		for _, key := range v.Keys {
			own = max(own, rows[key])
		}
		return own != recovery
	})
}

// setKeys returns the sorted values of the keys that are set, as text.
func setKeys(values []stacktest.Value) map[string][]string {
	all := map[string][]string{}
	for _, v := range values {
		isEmpty := (v.Field.Kind() == reflect.Map || v.Field.Kind() == reflect.Slice) && v.Field.Len() == 0
		if !v.Field.IsZero() && !isEmpty {
			all[v.Key()] = append(all[v.Key()], fmt.Sprint(reflect.Indirect(v.Field)))
			slices.Sort(all[v.Key()])
		}
	}
	return all
}

// checkRecoveredKeys fails if a recovery contradicts the row of a key.
func checkRecoveredKeys(t *testing.T, before, after internal.Config) {
	t.Helper()
	got := setKeys(valuesWith(&after, internal.Recovered))
	for key, want := range setKeys(valuesWith(&before, internal.Recovered)) {
		isDefault := key == "Monitoring.bind" && want[0] == internal.BindAddress // the parser leaves this default unset
		if len(got[key]) == 0 && !isDefault {
			t.Errorf("%s: got no value, want %q; recover the key, or mark its row as lost", key, want)
		}
	}
	for key, values := range setKeys(valuesWith(&after, internal.Lost)) {
		t.Errorf("%s: got %q, but its row is marked as lost", key, values)
	}
}

// clearUnrecoveredKeys unsets the keys that are not recovered according to their rows.
func clearUnrecoveredKeys(c *internal.Config) {
	for _, v := range slices.Concat(valuesWith(c, internal.Lost), valuesWith(c, internal.Unlisted)) {
		if v.Field.CanSet() {
			v.Field.SetZero()
		}
	}
}
