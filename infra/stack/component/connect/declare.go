package connect

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/connect"
	"weir/provision/connect/connector"
)

// setName is the name of the stack file's set of connectors.
const setName = connector.StackSet

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Connect": declareWorkers, "Connectors": declareConnectors}
}

func workerInputs(d *declare.Declaration) (all weir.ConnectWorkerArray) {
	for _, w := range spec(d.Config).Workers {
		all = append(all, weir.ConnectWorkerArgs{Machine: pulumi.String(w.Machine), Address: pulumi.String(w.Address), Connection: d.Connection(w.Machine)})
	}
	return all
}

func declareWorkers(d *declare.Declaration) error {
	if err := declarePrerequisites(d); err != nil {
		return err
	}
	s := spec(d.Config)
	args := &weir.ConnectArgs{
		Workers: workerInputs(d), Release: d.Release(), Plugins: declare.Plugins(s.Plugins),
		Login: d.Login(config.Job{Name: connect.Component, Machine: s.Workers[0].Machine}),
	}
	carry.Copy(args, s)
	needs := slices.Concat(d.Hosts, d.Entities, []pulumi.Resource{d.Brokers})
	workers, err := weir.NewConnect(d.Context, d.Name("connect"), args, d.Options(s.Workers[0].Machine, needs...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, workers.URN())
		d.Servers[connect.Component] = workers
	}
	return err
}

// declarePrerequisites declares the workers' topics and user. The user has only the workers' own ACLs, because
// the connectors' ACLs must wait until the connectors have been validated.
func declarePrerequisites(d *declare.Declaration) error {
	version, options := pulumi.String(d.Config.Kafka.Version), d.OptionsIn(d.Brokers)
	for _, t := range impliedTopics(d.Config) {
		args := &weir.TopicArgs{Brokers: d.TopicBrokerRefs(int(t.ReplicationFactor)), KafkaVersion: version, Chroot: declare.OptionalString(d.Config.Kafka.Chroot), DeleteData: pulumi.Bool(false)}
		carry.Copy(args, t)
		args.KeepReplicationFactor = d.KeepImpliedFactor()
		topic, err := weir.NewTopic(d.Context, d.Name(t.Name), args, options...)
		if err != nil {
			return err
		}
		d.Entities, d.Names[topic] = append(d.Entities, topic), t.Name
	}
	if !hasUser(d.Config) {
		return nil
	}
	var rights weir.RightArray
	for _, a := range connect.ACLs() {
		rights = append(rights, weir.RightArgs{Resource: pulumi.String(a.Resource), Name: pulumi.String(a.Name), Prefix: declare.OptionalBool(a.Prefix), Operation: pulumi.String(a.Operation)})
	}
	user, err := weir.NewUser(d.Context, d.Name(userName()), &weir.UserArgs{Brokers: d.BrokerRefs(), KafkaVersion: version, Name: pulumi.String(userName()), Rights: rights}, options...)
	if err == nil {
		d.Entities, d.Names[user] = append(d.Entities, user), userName()
	}
	return err
}

// declareConnectors declares the set even if it is empty, so that undeclared connectors are reported as drift.
func declareConnectors(d *declare.Declaration) error {
	s, section := spec(d.Config), d.Config.Connect
	args := &weir.ConnectorsArgs{
		Cluster: pulumi.String(s.Cluster), Name: pulumi.String(setName), Workers: workerInputs(d), Port: pulumi.IntPtr(s.Port), Plugins: declare.Plugins(s.Plugins),
		Brokers: d.BrokerRefs(), KafkaVersion: pulumi.String(s.KafkaVersion), Connectors: connectorInputs(section.Connectors), Mirrors: mirrorInputs(section.Mirrors),
	}
	if len(s.Config) > 0 {
		args.WorkerConfig = pulumi.ToStringMap(s.Config)
	}
	if declared := mirroredTopics(d.Config); len(declared) > 0 {
		args.DeclaredTopics = pulumi.ToStringArray(declared)
	}
	if hasUser(d.Config) {
		args.User = pulumi.StringPtr(userName())
	}
	if len(d.Config.ConnectSecrets) > 0 {
		values := map[string]string{}
		for name, secret := range d.Config.ConnectSecrets {
			values[name] = secret.Reveal()
		}
		args.Secrets = pulumi.ToSecret(pulumi.ToStringMap(values)).(pulumi.StringMapOutput)
	}
	needs := append(slices.Clip(d.Entities), d.Servers[connect.Component])
	set, err := weir.NewConnectors(d.Context, d.Name("connectors"), args, d.Options(s.Workers[0].Machine, needs...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, set.URN())
	}
	return err
}

// mirroredTopics returns the declared topics that a mirror's patterns match.
func mirroredTopics(c config.Config) (names []string) {
	var patterns []string
	for _, m := range c.Connect.Mirrors {
		patterns = append(patterns, m.Topics...)
	}
	matches := connector.Matcher(patterns...)
	for _, t := range c.Topics {
		if matches(t.Name) {
			names = append(names, t.Name)
		}
	}
	return names
}

func connectorInputs(connectors []config.Connector) weir.ConnectorArray {
	all := weir.ConnectorArray{}
	for _, c := range connectors {
		var args weir.ConnectorArgs
		carry.Copy(&args, c)
		all = append(all, args)
	}
	return all
}

func mirrorInputs(mirrors []config.Mirror) weir.MirrorArray {
	all := weir.MirrorArray{}
	for _, m := range mirrors {
		from := weir.MirrorSourceArgs{PasswordSecret: declare.OptionalString(m.From.Password), CertificateSecret: declare.OptionalString(m.From.Certificate)}
		from.Tls = pulumi.BoolPtrFromPtr(m.From.TLS) // carry.Copy omits false
		carry.Copy(&from, m.From)
		args := weir.MirrorArgs{From: from}
		carry.Copy(&args, m)
		all = append(all, args)
	}
	return all
}
