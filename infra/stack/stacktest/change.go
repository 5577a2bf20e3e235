// Package stacktest edits stack files one key at a time, for tests of how a cluster reacts to changes.
//
// This package is not part of weir's public API.
package stacktest

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Others returns a non-default YAML value for each server setting that can be changed independently on a
// three-machine cluster. Keys are named as in catalog.Changes.
func Others() map[string]string {
	return map[string]string{
		"ZooKeeper.clientPort": "2182", "ZooKeeper.peerPort": "2889", "ZooKeeper.electionPort": "3889",
		"ZooKeeper.tickTime": "2500", "ZooKeeper.initLimit": "6", "ZooKeeper.syncLimit": "3",
		"ZooKeeper.heap": "200m", "ZooKeeper.jvmOptions": `"-XX:+UseSerialGC"`,
		"ZooKeeper.user": "keeper", "ZooKeeper.configDir": "/srv/conf/zookeeper", "ZooKeeper.dataDir": "/srv/data/zookeeper",
		"ZooKeeper.plain": "true", "ZooKeeper.config": "{maxClientCnxns: 90}", "ZooKeeper.adopt": "true",

		"Kafka.version": "0.8.2.1", "Kafka.port": "9093", "Kafka.bind": "0.0.0.0", "Kafka.chroot": "/other",
		"Kafka.externalListeners": `[{name: EXTERNAL, port: 9192, protocol: PLAINTEXT, advertised: "{machine}.example.com"}]`,
		"Kafka.heap":              "400m", "Kafka.jvmOptions": `"-XX:+UseSerialGC"`,
		"Kafka.user": "broker", "Kafka.configDir": "/srv/conf/kafka", "Kafka.dataDir": "/srv/data/kafka", "Kafka.dataDirs": "[/var/lib/weir/kafka, /srv/data/kafka]",
		"Kafka.plain": "true", "Kafka.config": "{queued.max.requests: 400}", "Kafka.adopt": "true", "Kafka.deleteData": "true", "Kafka.receipt": "false", "Kafka.raiseLevels": "true", "Kafka.balanceTraffic": "true", "Kafka.balance": "always", "Kafka.diskReserve": "1g",
		"Kafka.minHealthySeconds": "30", "Kafka.beforeRestart": "./drain", "Kafka.afterRestart": "./undrain", "Kafka.hookTimeoutSeconds": "60", "Kafka.openFiles": "500000",
		"Kafka.overrides": "[{machines: [a, c], heap: 400m, dataDirs: [/srv/a, /srv/b], config: {queued.max.requests: 400}}]", "Kafka.rebuildThrottle": "80MiB/s", "Kafka.shutdownTimeoutSeconds": "900", "Kafka.startWaitSeconds": "-1", "Kafka.maxConcurrentRestarts": "2", "Kafka.logLevels": "{root: WARN, kafka.controller: DEBUG}",
		"Kafka.allowAnonymous": "true",

		"OS.openFiles": "200000", "OS.maxMapCount": "300000", "OS.swappiness": "2", "OS.transparentHugePages": "never", "OS.skipChecks": "[clock]",
		"Java.install": "false",
	}
}

// Change returns a copy of a stack file with the given values set under weir:cluster.
func Change(t *testing.T, file string, values map[string]string) string {
	t.Helper()
	var doc map[string]map[string]map[string]any
	if err := yaml.Unmarshal([]byte(file), &doc); err != nil {
		t.Fatal(err)
	}
	cluster := doc["config"]["weir:cluster"]
	for key, value := range values {
		section, name, _ := strings.Cut(key, ".")
		section = strings.ToLower(section)
		keys, ok := cluster[section].(map[string]any)
		if !ok {
			keys = map[string]any{}
			cluster[section] = keys
		}
		var v any
		if err := yaml.Unmarshal([]byte(value), &v); err != nil {
			t.Fatal(fmt.Errorf("%s: %w", key, err))
		}
		keys[name] = v
	}
	out, err := yaml.Marshal(doc)
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}
