package spark

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"
	"strconv"
	"sync"

	"weir/provision/machine/properties"
	"weir/provision/release"
)

// ReleaseName and Version identify the Spark release.
const (
	ReleaseName = "spark"
	Version     = "4.3.0"
)

//go:generate go run ../release/lockgen -name spark -version 4.3.0 -dir jars -o ../release/locks/spark-4.3.0.yaml org.apache.spark:spark-sql_2.13:4.3.0 org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0 org.postgresql:postgresql:42.7.15

//go:embed bin/spark
var program string

// Release returns the lock for the Spark release: the jars from the committed lock file, plus bin/spark, which
// runs the services and drivers.
var Release = sync.OnceValues(func() (release.Lock, error) {
	l, err := release.Named(ReleaseName, Version)
	if err != nil {
		return release.Lock{}, err
	}
	l = l.With(release.Item{Place: "bin/spark", Text: program, Executable: true})
	return l, l.Validate()
})

// Spark settings that are used in several places.
const (
	masterConsoleKey = "spark.master.ui.port"
	workerConsoleKey = "spark.worker.ui.port"
)

// defaults returns spark-defaults.conf, which all services and drivers on a machine read.
func (s Spec) defaults() properties.File {
	f := properties.File{{
		Title: "Written by weir; changes by hand are undone.",
		Settings: []properties.Setting{
			{Key: "spark.authenticate", Value: "true"},
			{Key: "spark.authenticate.secret", Value: s.Secret},
			{Key: "spark.network.crypto.enabled", Value: "true"},
			{Key: "spark.io.encryption.enabled", Value: "true"},
			{Key: "spark.master.rest.enabled", Value: "false", Note: "it would take jobs from anybody"},
			{Key: "spark.ui.killEnabled", Value: "false"},
			{Key: "spark.ui.reverseProxy", Value: "true", Note: "ops open spark leads from one console to the others"},
			{Key: "spark.deploy.recoveryMode", Value: "FILESYSTEM", Note: "a restarted master knows its applications"},
			{Key: "spark.deploy.recoveryDirectory", Value: s.Layout.DataDir + "/master"},
			{Key: "spark.worker.cleanup.enabled", Value: "true", Note: "each start of a job leaves a directory"},
			{Key: "spark.worker.cleanup.appDataTtl", Value: "86400"},
			{Key: "spark.hadoop.dfs.client.retry.policy.enabled", Value: "true", Note: "a query waits for a NameNode that restarts, and goes on"},
			{Key: masterConsoleKey, Value: strconv.Itoa(MasterConsolePort)},
			{Key: workerConsoleKey, Value: strconv.Itoa(WorkerConsolePort)},
		},
	}}
	for _, key := range slices.Sorted(maps.Keys(s.Hadoop)) {
		f[0].Settings = append(f[0].Settings, properties.Setting{Key: "spark.hadoop." + key, Value: s.Hadoop[key]})
	}
	return f.Override(s.Config)
}

// MasterConsole returns the address of the master's web UI, which is reachable only from its own machine.
func (s Spec) MasterConsole() string {
	return "127.0.0.1:" + s.port(masterConsoleKey, MasterConsolePort)
}

func (s Spec) port(key string, defaultPort int) string {
	return cmp.Or(s.Config[key], strconv.Itoa(defaultPort))
}

// log4j2 sends all logs to the journal and suppresses the per-batch messages.
const log4j2 = `# Written by weir; changes by hand are undone.
status=error
appender.stderr.type=Console
appender.stderr.name=STDERR
appender.stderr.target=SYSTEM_ERR
appender.stderr.layout.type=PatternLayout
appender.stderr.layout.pattern=[%d] %p %m (%c)%n%ex
rootLogger.level=WARN
rootLogger.appenderRef.stderr.ref=STDERR
logger.deploy.name=org.apache.spark.deploy
logger.deploy.level=INFO
# Without native libraries, Java's own code is used.
logger.native.name=org.apache.hadoop.util.NativeCodeLoader
logger.native.level=ERROR
`
