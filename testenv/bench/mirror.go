package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/workerplugin"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/release"
	"weir/testenv/child"
)

const (
	// mirrorVersion is the newest Kafka release whose stand-alone MirrorMaker is available from Maven.
	mirrorVersion = "4.3.2"
	mirrorTopic   = "orders"
	// mirrorRecords is the number of records in each run. Each has 104 random characters.
	mirrorRecords    = 3 * million
	mirrorPartitions = 6
	// mirrorTimeout limits one run, including the start of its JVM.
	mirrorTimeout = 2 * time.Minute
)

// mirrorLab holds two brokers on this host, and the workers' release.
type mirrorLab struct {
	dir, software  string
	source, target string
	client         sarama.Client // of the target
}

// measureMirror copies one topic between two brokers with a worker that has weir's settings, and with a
// stand-alone MirrorMaker 2 that has the defaults.
func measureMirror(ctx context.Context, l *lab) (findings, error) {
	source := &lab{dir: filepath.Join(l.dir, "source")}
	for _, one := range []*lab{l, source} {
		stop, err := one.startBroker(ctx)
		if err != nil {
			return findings{}, err
		}
		defer stop()
	}
	m := &mirrorLab{dir: l.dir, source: source.broker, target: l.broker}
	if err := m.prepare(ctx); err != nil {
		return findings{}, err
	}
	defer m.client.Close()
	ours := timing("Mirror 1M records of 104 bytes: weir, at least once", 0)
	exact, theirs := slower("… weir, exactly once (the default)", ours, 0), slower("… stand-alone MirrorMaker 2, at least once", ours, 1)
	for i := range 3 * int(numRuns) {
		name := fmt.Sprintf("run%d", i)
		row, run := theirs, func() (time.Duration, error) { return m.standAlone(ctx, name) }
		switch i % 3 {
		case 0:
			row, run = ours, func() (time.Duration, error) { return m.worker(ctx, name, "disabled") }
		case 1:
			row, run = exact, func() (time.Duration, error) { return m.worker(ctx, name, "enabled") }
		}
		took, err := run()
		if err != nil {
			return findings{}, fmt.Errorf("%s: %w", row.work, err)
		}
		l.record(row, took)
	}
	note := fmt.Sprintf("Mirroring: Kafka %s, %d records in %d partitions, timed from the first copied record to the last. Both brokers run on the same host.", mirrorVersion, mirrorRecords, mirrorPartitions)
	return findings{rows: []*measurement{ours, exact, theirs}, notes: []string{note}}, nil
}

func (m *mirrorLab) prepare(ctx context.Context) error {
	cache, err := release.DefaultDir()
	if err != nil {
		return err
	}
	lock, err := kafka.Release(mirrorVersion)
	if err == nil {
		lock, err = connect.Release(lock, nil, "")
	}
	if err == nil {
		m.software, err = (&release.Store{Dir: cache}).Link(ctx, lock)
	}
	if err == nil {
		err = errors.Join(m.installPlugin(ctx), m.fill())
	}
	if err != nil {
		return err
	}
	config := sarama.NewConfig()
	config.Metadata.AllowAutoTopicCreation = false
	m.client, err = sarama.NewClient([]string{m.target}, config)
	return err
}

// installPlugin builds the mirror plugin as a worker's unit does, and creates the topic that ops up would.
func (m *mirrorLab) installPlugin(ctx context.Context) error {
	plugin, state := workerplugin.Plugin{Home: m.software, KafkaVersion: mirrorVersion, Layout: layout.Layout{ConfigDir: m.dir, TempDir: m.dir}}, machine.State{}
	plugin.AddTo(&state)
	err := os.MkdirAll(state.Directories[0].Path, 0o755)
	for _, f := range state.Files {
		err = errors.Join(err, os.WriteFile(f.Path, []byte(f.Content), f.Mode))
	}
	if out, buildErr := exec.CommandContext(ctx, plugin.Command()[0], plugin.Command()[1:]...).CombinedOutput(); errors.Join(err, buildErr) != nil {
		return fmt.Errorf("build the mirror plugin: %w\n%s", errors.Join(err, buildErr), out)
	}
	admin, err := sarama.NewClusterAdmin([]string{m.target}, sarama.NewConfig())
	if err != nil {
		return err
	}
	return errors.Join(admin.CreateTopic(connector.RegistryTopic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, false), admin.Close())
}

// fill writes the source's topic.
func (m *mirrorLab) fill() error {
	config := sarama.NewConfig()
	config.Producer.Partitioner, config.Producer.Flush.Frequency = sarama.NewRoundRobinPartitioner, 10*time.Millisecond
	config.Producer.Flush.MaxMessages = 8000
	admin, err := sarama.NewClusterAdmin([]string{m.source}, config)
	if err != nil {
		return err
	}
	if err := errors.Join(admin.CreateTopic(mirrorTopic, &sarama.TopicDetail{NumPartitions: mirrorPartitions, ReplicationFactor: 1}, false), admin.Close()); err != nil {
		return err
	}
	producer, err := sarama.NewAsyncProducer([]string{m.source}, config)
	if err != nil {
		return err
	}
	for range mirrorRecords {
		select {
		case producer.Input() <- &sarama.ProducerMessage{Topic: mirrorTopic, Value: sarama.StringEncoder(rand.Text() + rand.Text() + rand.Text() + rand.Text())}:
		case err := <-producer.Errors():
			return err
		}
	}
	return producer.Close()
}

// worker runs a worker with weir's files, except that its REST API is plain HTTP and its topics have one replica.
func (m *mirrorLab) worker(ctx context.Context, name, exactlyOnce string) (time.Duration, error) {
	api, err := freeAddress()
	if err != nil {
		return 0, err
	}
	states, err := connect.States(connect.Spec{
		Cluster: "bench", Workers: []jvm.Node{{Machine: "local", Address: "127.0.0.1"}}, KafkaVersion: mirrorVersion, Bootstrap: []string{m.target},
		Config: map[string]string{connect.ExactlyOnceKey: exactlyOnce},
	})
	if err != nil {
		return 0, err
	}
	files := map[string]string{}
	for _, f := range states["local"].Files {
		files[f.Path] = f.Content
	}
	settings, err1 := properties.Parse(strings.ReplaceAll(files["/etc/weir/connect/worker.properties"], connector.Group, name))
	unit, err2 := systemd.Read(files[machine.UnitDir+"/"+connect.Unit])
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	settings["listeners"], settings["rest.advertised.listener"], settings["plugin.path"] = "http://"+api, "http", m.dir+"/plugins"
	delete(settings, "config.providers")
	for _, topic := range []string{"config", "offset", "status"} {
		settings[topic+".storage.replication.factor"] = "1"
	}
	set := connector.Set{Mirrors: []connector.Mirror{{Name: name, From: connector.Source{Bootstrap: m.source}, Topics: []string{mirrorTopic}}}}
	config := set.Definitions(nil, nil)[0].Inline()
	config["target.cluster.bootstrap.servers"] = m.target
	options := unit.Variable("KAFKA_HEAP_OPTS") + " " + unit.Variable("KAFKA_JVM_PERFORMANCE_OPTS")
	created := false
	return m.time(ctx, mirrorTopic, options+" -cp "+m.software+"/libs/* org.apache.kafka.connect.cli.ConnectDistributed", settings, func() {
		created = created || put(ctx, "http://"+api+"/connectors/"+config["name"]+"/config", config)
	})
}

// put reports whether a worker accepted a request. It does not while it is starting.
func put(ctx context.Context, url string, body any) bool {
	text, _ := json.Marshal(body) // a map of strings
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, url, bytes.NewReader(text))
	if err != nil {
		return false
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	return err == nil && response.Body.Close() == nil && response.StatusCode < http.StatusMultipleChoices
}

// standAlone runs MirrorMaker with the heap and collector of Apache's start script. Its only settings are the
// clusters, the topic and the replication factors.
func (m *mirrorLab) standAlone(ctx context.Context, name string) (time.Duration, error) {
	settings := map[string]string{
		"clusters": name + ",target", name + ".bootstrap.servers": m.source, "target.bootstrap.servers": m.target,
		name + "->target.enabled": "true", name + "->target.topics": mirrorTopic, "replication.factor": "1",
	}
	for _, topic := range []string{"checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage", "status.storage", "config.storage"} {
		settings[topic+".replication.factor"] = "1"
	}
	const options = "-Xms256M -Xmx2G -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35"
	classPath := m.software + "/libs/*:" + m.software + "/plugins/mirror/*"
	return m.time(ctx, name+"."+mirrorTopic, options+" -cp "+classPath+" org.apache.kafka.connect.mirror.MirrorMaker", settings, func() {})
}

// time starts a JVM, and returns how long it takes for each million records that it appends to a topic. It calls
// poll until the first one arrives.
func (m *mirrorLab) time(ctx context.Context, topic, arguments string, settings map[string]string, poll func()) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, mirrorTimeout)
	defer cancel()
	file := filepath.Join(m.dir, "mirror.properties")
	if err := os.WriteFile(file, []byte(connector.Properties(settings)), 0o644); err != nil {
		return 0, err
	}
	before, _ := m.stable(topic) // the topic may not exist yet
	var output bytes.Buffer
	process := exec.CommandContext(ctx, "java", append(strings.Fields(arguments), file)...)
	process.Stdout, process.Stderr, process.SysProcAttr = &output, &output, child.Bound(syscall.SysProcAttr{})
	if err := process.Start(); err != nil {
		return 0, err
	}
	stop := func() { cancel(); _ = process.Wait() } // the process is killed, so its exit status is irrelevant
	defer stop()
	var began time.Time
	var first int64
	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
		switch now, err := m.stable(topic); {
		case began.IsZero() && (err != nil || now == before):
			poll()
		case began.IsZero():
			began, first = time.Now(), now
		case now-before >= mirrorRecords:
			return time.Since(began) * million / time.Duration(max(1, now-first)), nil
		}
	}
	stop()
	return 0, fmt.Errorf("the topic was not copied: %w\n%s", context.Cause(ctx), output.Bytes()[max(0, output.Len()-4096):])
}

// stable returns the sum of a topic's last stable offsets in the target. Transaction markers add less than 0.1%.
func (m *mirrorLab) stable(topic string) (sum int64, _ error) {
	ranges, err := lag.Ranges(m.client, func(name string) bool { return name == topic })
	for _, r := range ranges {
		sum += r.End
	}
	return sum, err
}
