package temporary

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/subnet"
	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
	"weir/provision/message/hint"
)

// maxBrokers is limited by the addresses reserved in one subnet, and is more than one host can run.
const maxBrokers = 9

// declaration describes a test cluster, apart from its addresses.
type declaration struct {
	config.Config
	brokers int
	// user is the user whose credentials the tests get, and sources lists the files that were copied.
	user    string
	sources []string
	// fixtures is the administrator that a copy with users gains.
	fixtures string
}

// declare validates the options, and reads the files that they name.
func declare(ctx context.Context, o keeper.Options) (d declaration, err error) {
	model, err := readModel(ctx, o)
	if err != nil {
		return d, err
	}
	if model != nil {
		model.suggestVersion(&o)
	}
	if err := complete(&o); err != nil {
		return d, err
	}
	d = small(o)
	if model != nil {
		err = model.copyTo(&d, o)
	} else if o.User != "" {
		d.Users = map[string]config.User{o.User: administrator()}
	}
	if err == nil && d.user != "" && o.ZooKeeper {
		err = hint.Wrap(errors.New("a test cluster with users requires KRaft mode"), "omit --zookeeper")
	}
	if d.user != "" {
		d.Kafka.Security = &config.Security{}
	}
	if d.user != "" || o.TLS {
		d.Kafka.TLS = &config.TLS{}
	}
	maps.Copy(d.Kafka.Config, o.Config)
	noteMisspellings(o)
	return d, err
}

// noteMisspellings reports the settings that resemble one of Kafka's, because a broker ignores an unknown name.
func noteMisspellings(o keeper.Options) {
	known := configdef.Of(o.Version)
	for _, name := range slices.Sorted(maps.Keys(o.Config)) {
		similar := known.Suggestion(configdef.Broker, name)
		misspelled := similar != "" && !known.Defines(configdef.Broker, name)
		if misspelled || known.Obsolete(configdef.Broker, name) {
			o.Say(fmt.Sprintf("Kafka %s has no broker setting %s%s", o.Version, name, similar))
		}
	}
}

// CheckBrokers validates a number of brokers.
func CheckBrokers(n int) error {
	if n < 1 || n > maxBrokers {
		return fmt.Errorf("the number of brokers must be between 1 and %d, got %d", maxBrokers, n)
	}
	return nil
}

// complete applies defaults and validates the options.
func complete(o *keeper.Options) error {
	newest := kafka.Newest
	if o.ZooKeeper {
		newest = kafka.DefaultVersion
	}
	o.Brokers, o.Version = cmp.Or(o.Brokers, 1), cmp.Or(o.Version, newest)
	if err := CheckBrokers(o.Brokers); err != nil {
		return err
	}
	if newest := kafka.NewestOf(o.Version); newest != "" {
		o.Version = newest
	}
	version, known := kafka.LookUp(o.Version)
	switch {
	case !known:
		return fmt.Errorf("unsupported Kafka version %s; supported versions: %s", o.Version, kafka.SupportedText())
	case o.ZooKeeper && !version.Runs(kafka.ZooKeeper):
		return fmt.Errorf("ZooKeeper mode is not supported by Kafka %s", o.Version)
	case !o.ZooKeeper && !version.Runs(kafka.KRaft):
		return hint.Wrap(fmt.Errorf("KRaft mode is not supported for Kafka %s", o.Version), "pass --zookeeper")
	}
	return nil
}

// small returns a cluster that starts quickly. Topics are created automatically, as is Kafka's default, and
// neither new consumer groups nor changes of the metadata are delayed.
func small(o keeper.Options) declaration {
	d, java := declaration{brokers: o.Brokers, user: o.User}, "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
	if archive := classArchive(o.Version); archive != "" {
		java += " -XX:SharedArchiveFile=/var/cache/weir/" + archive
	}
	d.Verify = new(false) // only the Pulumi CLI would run that phase
	d.Kafka = &config.Kafka{
		Version: o.Version, Mode: string(kafka.KRaft), Receipt: new(false), Heap: "384m", JVMOptions: java,
	}
	d.Kafka.Config = config.Settings{
		"auto.create.topics.enable": "true", "group.initial.rebalance.delay.ms": "0", "log.cleaner.dedupe.buffer.size": "4194304",
		"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3", "share.coordinator.state.topic.num.partitions": "3",
		"controller.quorum.append.linger.ms": "0",
	}
	maps.DeleteFunc(d.Kafka.Config, func(key, _ string) bool { return !configdef.Of(o.Version).Defines(configdef.Broker, key) })
	if o.ZooKeeper {
		d.Kafka.Mode, d.ZooKeeper = string(kafka.ZooKeeper), &config.ZooKeeper{Heap: "128m", JVMOptions: java}
	}
	return d
}

func administrator() config.User {
	all, every := []string{"All"}, []string{"*"}
	return config.User{ACLs: []config.ACL{
		{Allow: all, Topics: every}, {Allow: all, Groups: every},
		{Allow: all, TransactionalIDs: every}, {Allow: all, Cluster: true},
	}}
}

// file returns the stack file for the cluster in a slot.
func (d declaration) file(s slot) ([]byte, error) {
	text := fmt.Appendf(nil, "config:\n  weir:cluster:\n    containers: {subnet: %s, basePort: %d}\n    machines:\n", s.subnet, s.basePort)
	for i := range d.brokers {
		text = fmt.Appendf(text, "      - {name: kafka-%d, address: %s, container: true}\n", i+1, subnet.Address(s.subnet, i))
	}
	if s.basePort != 0 {
		d.Kafka = new(*d.Kafka)
		d.Kafka.ExternalListeners = []config.ExternalListener{
			{Name: "LOCAL", Port: config.PublishedListener, Protocol: d.protocol()},
		}
	}
	sections, err := stackfile.Sections(d.Config)
	return append(text, sections...), err
}

func (d declaration) protocol() string {
	switch {
	case d.Kafka.Security != nil:
		return listener.SASLSSL
	case d.Kafka.TLS != nil:
		return kafka.SSL
	}
	return kafka.Plaintext
}
