package review

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/internal/config"
	"weir/infra/internal/schema"
)

// classes states the class of every key, in groups of the form "Type: key key". If a class has two parts, the first applies
// when the value is raised, enabled or added, and the second to the opposite change.
var classes = map[string][]string{
	"harmless": {
		"Config: include", "Machine: architecture rack", "Java: install", "OS: openFiles maxMapCount swappiness transparentHugePages",
		"ZooKeeper: tickTime initLimit syncLimit heap",
		"Kafka: heap controllerHeap overrides logLevels openFiles shutdownTimeoutSeconds maxConcurrentRestarts rebuildThrottle receipt balance balanceTraffic diskReserve", "Override: machines heap",
		"Kafka: minHealthySeconds hookTimeoutSeconds",
		"HDFS: nameNodeHeap dataNodeHeap", "Spark: master workers cores memory", "Connect: machines heap", "Connector: tasks", "Mirror: tasks",
		"Backup: interval", "Monitoring: interval watchdog alerts", "Topic: needsAllReplicas", "Job: interval cores memory driverMemory",
	},
	"data": {
		"Config: name requireConfirmation verify", "Machine: container replaces", "Containers: subnet memory basePort", "OS: skipChecks", "ZooKeeper: dataDir plain adopt",
		"Kafka: mode chroot dataDir dataDirs controllerDataDir plain adopt startWaitSeconds", "Override: dataDirs", "HDFS: nameNode dataDirs", "Spark: checkpointDir",
		"Mirror: groups", "Backup: keep machine", "Monitoring: prometheus retention", "Topic: name", "Job: machine",
	},
	"data, harmless":    {"Kafka: deleteData raiseLevels", "HDFS: deleteData", "Mirror: merge", "Topic: deleteData"},
	"harmless, data":    {"Config: topics", "ZooKeeper: members", "Kafka: brokers controllers voters", "HDFS: dataNodes replication", "Monitoring: machines", "Topic: replicationFactor"},
	"harmless, refused": {"Topic: partitions"},
	"access": {
		"Config: users defaultQuotas", "Machine: sshAddress port user hostKey",
		"SSH: user port privateKeyFile passphraseFile agent config knownHosts insecureIgnoreHostKey jump", "Jump: address port user privateKeyFile hostKey jump",
		"ZooKeeper: clientPort peerPort electionPort user configDir",
		"Kafka: version port listeners externalListeners secrets tls security bind user configDir release plugins",
		"Listener: name protocol port", "ExternalListener: name port advertised machines bootstrap authentication protocol bind",
		"TLS: port brokersPort authority sign", "Security: port oauth", "OAuth: issuer jwksUrl audience principalClaim caCertificate tokenUrl scope audienceClaim requestAudience",
		"Release: archive sha256", "Plugin: name maven archive sha256 exclude isolated",
		"Connect: port plugins", "Connector: secrets read write", "MirrorSource: tls caCertificate user password mechanism certificate",
		"Backup: accessKeyId instanceRole port", "Monitoring: alertmanager bind", "TopicRules: namePattern minReplicationFactor maxPartitions maxRetention exempt",
		"User: authentication subject unmonitored write read groups streams acls quotas", "ACL: allow deny topics groups transactionalIds cluster hosts",
		"Job: kind topic http jar class packages", "HTTP: port access",
	},
	"access, data":        {"Config: zookeeper kafka hdfs spark connect monitoring", "Connect: connectors mirrors", "Config: machines backups jobs"},
	"access, data access": {"Mirror: topics", "Backup: topics"},
	"data access": {
		"Machine: name address", "MirrorSource: bootstrap", "Backup: name to exclude encryptionKeys", "Connector: name", "Mirror: name", "Job: name",
	},
	"unknown": {
		"ZooKeeper: jvmOptions config", "Kafka: jvmOptions config controllerConfig beforeRestart afterRestart", "Override: jvmOptions config", "Spark: config",
		"Connect: jvmOptions config", "Connector: class config", "Mirror: config", "Topic: config", "Job: args arguments config",
	},
	// These sections always exist, so only the keys below them can change.
	"section": {"Config: ssh containers java os topicRules", "Mirror: from"},
}

func TestCompare_ClassifiesEveryKey(t *testing.T) {
	stated := map[string]string{}
	for class, groups := range classes {
		for _, group := range groups {
			section, keys, _ := strings.Cut(group, ": ")
			for key := range strings.FieldsSeq(keys) {
				stated[section+"."+key] = class
			}
		}
	}
	changed := map[string]bool{}
	eachKey(reflect.TypeFor[config.Config](), nil, func(key string, path []reflect.StructField) {
		changed[key] = true
		got := "section"
		if path[len(path)-1].Type.Kind() != reflect.Struct {
			low, high := withValue(path, false), withValue(path, true)
			got = strings.Join(slices.Compact([]string{classify(low, high), classify(high, low)}), ", ")
		}
		if got != stated[key] {
			t.Errorf("%s: got the class %q, but classes states %q; set its risks in the component's Changes, and list it in classes", key, got, stated[key])
		}
	})
	var root struct {
		Definitions map[string]struct{ Properties map[string]any }
	}
	if err := json.Unmarshal([]byte(schema.JSON), &root); err != nil {
		t.Fatal(err)
	}
	for section, definition := range root.Definitions {
		for key := range definition.Properties {
			if delete(stated, section+"."+key); !changed[section+"."+key] && section != "Secret" && section != "IncludedFile" {
				t.Errorf("the schema's key %s.%s was not changed", section, key)
			}
		}
	}
	if len(stated) > 0 {
		t.Errorf("classes has keys that the schema does not: %v", stated)
	}
}

// eachKey visits the keys of a section and of those below it, with the fields that lead to them.
func eachKey(section reflect.Type, parents []reflect.StructField, visit func(key string, path []reflect.StructField)) {
	for _, f := range config.Fields(section) {
		path, below := append(slices.Clone(parents), f), f.Type
		visit(section.Name()+"."+f.Tag.Get("yaml"), path)
		if k := below.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
			below = below.Elem()
		}
		if below.Kind() == reflect.Struct && below != section { // a jump host can have a jump host
			eachKey(below, path, visit)
		}
	}
}

// withValue returns a secured cluster in which the key at a path has the lower or the higher of two values.
func withValue(path []reflect.StructField, high bool) config.Config {
	var c config.Config
	if path[0].Name == "Users" {
		c.Kafka = &config.Kafka{Security: &config.Security{}, TLS: &config.TLS{}}
	}
	set(reflect.ValueOf(&c).Elem(), path, high)
	return c
}

func set(v reflect.Value, path []reflect.StructField, high bool) {
	n := map[bool]int{false: 1, true: 2}[high]
	acl := config.ACL{Allow: []string{"Read"}, Topics: []string{"t"}} // a rule without both has no effect
	switch k := v.Kind(); {
	case k == reflect.Struct:
		if v.Type() == reflect.TypeOf(acl) {
			v.Set(reflect.ValueOf(acl))
		}
		if len(path) > 0 {
			set(v.FieldByIndex(path[0].Index), path[1:], high)
		}
	case k == reflect.String:
		v.SetString(strings.Repeat("x", n))
	case k == reflect.Bool:
		v.SetBool(high)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanFloat():
		v.SetFloat(float64(n))
	case v.Type() == reflect.TypeFor[[]string]():
		v.Set(reflect.ValueOf([]string{"x", "y"}[:n]))
	case k == reflect.Pointer && v.Type().Elem().Kind() == reflect.Bool:
		v.Set(reflect.ValueOf(&high))
	case len(path) == 0 && !high: // the section or entry is missing
	default:
		item := reflect.New(v.Type().Elem())
		switch set(item.Elem(), path, high); k {
		case reflect.Pointer:
			v.Set(item)
		case reflect.Slice:
			v.Set(reflect.Append(v, item.Elem()))
		default:
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(reflect.ValueOf("x"), item.Elem())
		}
	}
}

func classify(before, after config.Config) string {
	all := compareKeys(before, after, machineChanges{})
	if before.Users != nil || after.Users != nil {
		all = append(all, compareACLs(before, after)...)
	}
	has := func(risk func(Difference) bool) bool { return slices.ContainsFunc(all, risk) }
	data, access := has(func(d Difference) bool { return d.Data }), has(func(d Difference) bool { return d.Access })
	switch {
	case len(all) == 0:
		return "not reported"
	case data && access && has(func(d Difference) bool { return d.Unknown }):
		return "unknown"
	case data && access:
		return "data access"
	case data:
		return "data"
	case access:
		return "access"
	case has(Difference.NeedsReview):
		return "refused"
	}
	return "harmless"
}
