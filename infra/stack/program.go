package stack

import (
	"cmp"
	"encoding/json"
	"net"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/config"

	"weir/infra/internal/carry"
	"weir/infra/weir"
	"weir/provision/host"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// Output is the name of the stack output that describes the cluster, as an inventory.Cluster in JSON. It is
// marked secret if it contains secrets.
const Output = "cluster"

// Resources holds the resources declared by a stack file, for use in a program's other resources and outputs.
type Resources struct {
	// Kafka is the brokers' resource, or nil if the stack file has no kafka section.
	Kafka *weir.Kafka
	// Topics and Users are keyed by name.
	Topics map[string]*weir.Topic
	Users  map[string]*weir.User
	// Brokers is the value for the Brokers input of a [weir.Topic] or [weir.User].
	Brokers weir.BrokerRefArray
	// Bootstrap lists the brokers' client addresses as host:port. In a secured cluster, they point to the
	// listener for password authentication. It resolves once the brokers are up to date.
	Bootstrap pulumi.StringArrayOutput
	// Authority is the PEM-encoded CA certificate that clients use to verify the brokers, or nil if TLS is
	// disabled.
	Authority pulumi.StringPtrOutput
	// Passwords maps usernames to their passwords, as secret outputs. Users without a password are omitted.
	Passwords map[string]pulumi.StringOutput
}

// resources returns the declared resources.
func (d *declaration) resources() *Resources {
	r := &Resources{Kafka: d.brokers, Topics: map[string]*weir.Topic{}, Users: map[string]*weir.User{}, Passwords: map[string]pulumi.StringOutput{}}
	for _, one := range d.declared {
		switch one := one.(type) {
		case *weir.Topic:
			r.Topics[d.names[one]] = one
		case *weir.User:
			name := d.names[one]
			r.Users[name] = one
			if _, declared := d.cfg.Users[name]; declared {
				r.Passwords[name] = pulumi.ToSecret(one.Login.Password().Elem()).(pulumi.StringOutput)
			}
		}
	}
	if d.brokers == nil {
		return r
	}
	addresses := d.cluster.Bootstrap()
	if d.cluster.Kafka.Closed() {
		addresses = d.cluster.BootstrapPasswords()
	}
	r.Brokers, r.Authority = d.brokerRefs(), d.brokers.Trust
	r.Bootstrap = d.brokers.URN().ApplyT(func(pulumi.URN) []string { return addresses }).(pulumi.StringArrayOutput)
	return r
}

// Program declares the resources of the selected stack. It validates the entire config first, and declares
// nothing if there is an error.
func Program(ctx *pulumi.Context) error {
	_, err := Declare(ctx)
	return err
}

// Declare is like [Program], but also returns the declared resources.
func Declare(ctx *pulumi.Context) (*Resources, error) {
	return declare(ctx, ctx.RootDirectory(), "", nil)
}

// ProgramIn is like Program for the project in root. An inline program running in another process has no other
// way to find its project directory.
func ProgramIn(root string) pulumi.RunFunc { return ProgramWithout(root, nil) }

// ProgramWithout is like ProgramIn, but excludes the given machines. See [Source.Without].
func ProgramWithout(root string, machines []string) pulumi.RunFunc {
	return ProgramWithState(root, "", machines)
}

// ProgramWithState is like ProgramWithout, but reads the stack's state, or a copy of it, from the file named by
// state.
func ProgramWithState(root, state string, machines []string) pulumi.RunFunc {
	return func(ctx *pulumi.Context) error {
		_, err := declare(ctx, root, state, machines)
		return err
	}
}

func declare(ctx *pulumi.Context, root, state string, without []string) (*Resources, error) {
	cfg, err := load(ctx, root, state, without)
	if err != nil {
		return nil, err
	}
	d := &declaration{ctx: ctx, cfg: cfg, root: root, names: map[pulumi.Resource]string{}}
	d.cluster = cfg.Inventory(d.root)
	for _, step := range []func() error{d.checkJobs, d.machines, d.zookeeper, d.metrics, d.kafka, d.hdfs, d.spark, d.topics, d.users, d.jobs, d.monitoring, d.output} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return d.resources(), nil
}

// load reads the stack's config through the Pulumi SDK, so that `pulumi up` and `ops up` see the same values.
func load(ctx *pulumi.Context, root, state string, without []string) (Config, error) {
	c := config.New(ctx, "weir") // the namespace does not depend on the project's name
	ports := PortsIn(cmp.Or(state, localStateFile(root, ctx.Project(), ctx.Stack())))
	src := Source{Stack: ctx.Stack(), Root: root, Cluster: []byte(c.Get(keyCluster)), Exists: Readable, JobPorts: ports, Without: without}
	src.Home, _ = os.UserHomeDir() // if there is no home directory, Parse reports any path that uses ~
	for _, key := range SecretKeys() {
		if v := c.Get(key); v != "" {
			src.Secrets.Put(key, NewSecret(v))
		}
	}
	parsed, err := Parse(src)
	if err != nil {
		return parsed, err
	}
	if parsed.Kafka != nil {
		parsed.KafkaSecrets = map[string]Secret{}
		for _, name := range parsed.Kafka.Secrets {
			parsed.KafkaSecrets[name] = NewSecret(c.Get(keyKafka + name))
		}
		check := checker{config: &parsed}
		check.secrets(parsed.Kafka)
		if err := check.problems.Err(); err != nil {
			return parsed, err
		}
	}
	parsed.Passwords = map[string]Secret{}
	for name := range parsed.Users {
		if v := c.Get(keyPassword + name); v != "" {
			parsed.Passwords[name] = NewSecret(v)
		}
	}
	return parsed, nil
}

// Readable reports whether a file can be opened.
func Readable(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	_ = f.Close()
	return true
}

// declaration tracks the resources that a running program has declared so far, so that later ones can depend on
// them.
type declaration struct {
	ctx     *pulumi.Context
	cfg     Config
	root    string
	cluster inventory.Cluster

	hosts      []pulumi.Resource
	containers map[string]pulumi.Resource // container resources, keyed by machine name
	ensemble   *weir.ZooKeeper
	brokers    *weir.Kafka
	// agents is nil if the brokers do not export metrics.
	agents *weir.Metrics
	// fileSystem is nil if HDFS is not configured.
	fileSystem *weir.Hdfs
	workers    *weir.Spark
	declared   []pulumi.Resource          // topics and users
	names      map[pulumi.Resource]string // names of the resources in declared
	all        []any                      // URNs of all resources; each resolves once its resource is up to date
}

// options returns the options for a resource that runs on the given machine and has the given dependencies. On
// a container, the resource is deleted with the container, because there is no need to uninstall anything from
// a machine that is being destroyed.
func (d *declaration) options(machine string, depends ...pulumi.Resource) []pulumi.ResourceOption {
	opts := []pulumi.ResourceOption{pulumi.DependsOn(depends)}
	if container, ok := d.containers[machine]; ok {
		opts = append(opts, pulumi.DeletedWith(container))
	}
	return opts
}

func (d *declaration) machines() error {
	d.containers = map[string]pulumi.Resource{}
	for _, m := range d.cfg.Machines {
		var depends []pulumi.Resource
		if m.Container {
			container, err := weir.NewMachine(d.ctx, m.Name, &weir.MachineArgs{
				Stack: pulumi.String(d.cfg.Name), Machine: pulumi.String(m.Name),
				Subnet: pulumi.String(d.cfg.Containers.Subnet), Address: pulumi.String(m.Address),
				KeysDir: pulumi.String(d.cfg.KeysDir(d.root)), Memory: pulumi.Int(int(d.cfg.Containers.Memory >> 20)),
			})
			if err != nil {
				return err
			}
			d.containers[m.Name], depends = container, []pulumi.Resource{container}
		}
		host, err := weir.NewHost(d.ctx, m.Name, &weir.HostArgs{
			Cluster: pulumi.String(d.cfg.Name), Machine: pulumi.String(m.Name),
			Connection: d.connection(m.Name), Architecture: pulumi.String(m.architecture()),
			Java: pulumi.Bool(d.cfg.Java.Wanted()), Os: d.os(),
		}, d.options(m.Name, depends...)...)
		if err != nil {
			return err
		}
		d.hosts, d.all = append(d.hosts, host), append(d.all, host.URN())
	}
	return nil
}

func (d *declaration) zookeeper() (err error) {
	if d.cfg.ZooKeeper == nil {
		return nil
	}
	s := d.cfg.ZooKeeperSpec()
	var members weir.ZooKeeperMemberArray
	for _, m := range s.Members {
		members = append(members, weir.ZooKeeperMemberArgs{
			Machine: pulumi.String(m.Machine), Id: pulumi.Int(m.ID), Address: pulumi.String(m.Address), Connection: d.connection(m.Machine), Replaces: text(d.replaces(m.Machine)),
		})
	}
	args := &weir.ZooKeeperArgs{Cluster: pulumi.String(s.Cluster), Members: members, Release: d.release(), DeleteData: pulumi.Bool(d.deleteData())}
	carry.Over(args, s)
	carry.Over(args, s.Layout)
	d.ensemble, err = weir.NewZooKeeper(d.ctx, "zookeeper", args, d.options(s.Members[0].Machine, d.hosts...)...)
	if err == nil {
		d.all = append(d.all, d.ensemble.URN())
	}
	return err
}

// deleteData reports whether the brokers' data may be deleted. It also applies to the ensemble, which only
// stores the brokers' metadata.
func (d *declaration) deleteData() bool { return d.cfg.Kafka != nil && d.cfg.Kafka.DeleteData }

func (d *declaration) kafka() (err error) {
	if d.cfg.Kafka == nil {
		return nil
	}
	s := d.cfg.KafkaSpec()
	var brokers weir.KafkaBrokerArray
	for _, b := range s.Brokers {
		brokers = append(brokers, weir.KafkaBrokerArgs{
			Machine: pulumi.String(b.Machine), Id: pulumi.Int(int(b.ID)), Address: pulumi.String(b.Address), Connection: d.connection(b.Machine), Replaces: text(d.replaces(b.Machine)),
			Rack: text(b.Rack),
		})
	}
	var controllers weir.KafkaControllerArray
	for _, c := range s.Controllers {
		controllers = append(controllers, weir.KafkaControllerArgs{
			Machine: pulumi.String(c.Machine), Id: pulumi.Int(int(c.ID)), Address: pulumi.String(c.Address), Connection: d.connection(c.Machine),
		})
	}
	needs := d.hosts[:len(d.hosts):len(d.hosts)]
	if d.ensemble != nil {
		needs = append(needs, d.ensemble)
	}
	if d.agents != nil {
		needs = append(needs, d.agents)
	}
	args := &weir.KafkaArgs{
		Cluster: pulumi.String(s.Cluster), Brokers: brokers, Port: pulumi.Int(s.Listeners[0].Port), Bind: text(s.Brokers[0].Bind),
		Release: d.release(), DeleteData: pulumi.Bool(d.deleteData()), Receipt: d.receipt(),
	}
	if len(controllers) > 0 {
		args.Controllers = controllers
	} else { // leave these inputs unset, so that existing stacks see no diff
		s.ControllerDataDir, s.ControllerHeap = "", ""
	}
	var custom weir.KafkaListenerArray
	for _, l := range s.Listened() {
		custom = append(custom, weir.KafkaListenerArgs{Name: pulumi.String(l.Name), Protocol: pulumi.String(l.Protocol), Port: pulumi.Int(l.Port)})
	}
	if len(custom) > 0 {
		args.Listeners = custom
	}
	if len(s.Secrets) > 0 {
		args.Secrets = pulumi.ToSecret(pulumi.ToStringMap(s.Secrets)).(pulumi.StringMapOutput)
	}
	if s.TLS != nil {
		args.Tls = weir.KafkaTLSArgs{
			Port: pulumi.IntPtr(s.TLS.Port), BrokersPort: pulumi.IntPtr(s.TLS.BrokersPort), Authority: text(d.cfg.Kafka.TLS.Authority), Sign: text(d.cfg.Kafka.TLS.Sign),
		}
	}
	if s.Security != nil {
		args.Security = weir.KafkaSecurityArgs{Port: pulumi.IntPtr(s.Security.Port)}
	}
	s.Mode = kafka.Mode(d.cluster.Kafka.Mode) // empty for the original default, so that existing stacks see no diff
	carry.Over(args, s)
	carry.Over(args, s.Layout)
	d.brokers, err = weir.NewKafka(d.ctx, "kafka", args, d.options(s.Brokers[0].Machine, needs...)...)
	if err == nil {
		d.all = append(d.all, d.brokers.URN())
	}
	return err
}

// receipt returns the "receipt" input. It is nil unless receipts are disabled, so that existing stacks see no
// diff.
func (d *declaration) receipt() pulumi.BoolPtrInput {
	if !d.cluster.Kafka.NoReceipt {
		return nil
	}
	return pulumi.BoolPtr(false)
}

// replaces returns the name of the machine that the named machine replaces, or "".
func (d *declaration) replaces(name string) string {
	for _, m := range d.cfg.Machines {
		if m.Name == name {
			return m.Replaces
		}
	}
	return ""
}

func (d *declaration) topics() error {
	for _, t := range d.cfg.Topics {
		args := &weir.TopicArgs{
			Brokers: d.brokerRefs(), KafkaVersion: pulumi.String(d.cfg.Kafka.Version), Zookeeper: d.registry(),
			Chroot: text(d.cfg.Kafka.Chroot), DeleteData: pulumi.Bool(t.DeleteData),
		}
		carry.Over(args, t)
		topic, err := weir.NewTopic(d.ctx, t.Name, args, pulumi.DependsOn([]pulumi.Resource{d.brokers}), pulumi.DeletedWith(d.brokers))
		if err != nil {
			return err
		}
		d.declared, d.all, d.names[topic] = append(d.declared, topic), append(d.all, topic.URN()), t.Name
	}
	return nil
}

// registry returns the ZooKeeper addresses for Kafka versions that create topics through ZooKeeper, and nil
// otherwise.
func (d *declaration) registry() pulumi.StringArrayInput {
	if v, _ := kafka.LookUp(d.cfg.Kafka.Version); v.Features.Has(kafka.AdminProtocol) {
		return nil
	}
	return pulumi.ToStringArray(d.cluster.ZooKeeperConnect())
}

func (d *declaration) checkJobs() error {
	return d.cfg.CheckJobs(d.ctx.Context(), d.root).Err()
}

func (d *declaration) jobs() error {
	for i, j := range d.cfg.Jobs {
		args, taken := d.cfg.jobFlags(i, d.cluster)
		if err := taken.Err(); err != nil {
			return err
		}
		if j.Kind == OnSpark {
			program, err := d.sparkJob(i, args)
			if err != nil {
				return err
			}
			d.all = append(d.all, program.URN())
			continue
		}
		if err := d.job(j, d.cfg.jobPorts(i), args, d.declared...); err != nil {
			return err
		}
	}
	return nil
}

// job declares a built-in job with the given flags.
func (d *declaration) job(j Job, ports []int, flags []string, depends ...pulumi.Resource) error {
	args := &weir.JobArgs{
		Connection: d.connection(j.Machine), Binary: pulumi.String(d.cfg.jobBinary(d.root, j)), Args: pulumi.ToStringArray(flags), Login: d.login(j),
	}
	carry.Over(args, d.cfg.jobSpec(j, ports))
	program, err := weir.NewJob(d.ctx, j.Name, args, d.options(j.Machine, depends...)...)
	if err == nil {
		d.all = append(d.all, program.URN())
	}
	return err
}

// login returns a job's credentials, or nil if the cluster is unauthenticated.
func (d *declaration) login(j Job) weir.JobLoginPtrInput {
	if d.cluster.Kafka.Login != "" { // prefer the credentials of the broker on the job's machine
		refs := d.brokerRefs()
		if i := slices.IndexFunc(refs, func(b weir.BrokerRefInput) bool { return b.(weir.BrokerRefArgs).Machine == pulumi.String(j.Machine) }); i > 0 {
			refs[0], refs[i] = refs[i], refs[0]
		}
		return weir.JobLoginArgs{Authority: weir.CertificateArgs{Certificate: pulumi.String(""), PrivateKey: pulumi.String("")}, User: pulumi.String(""), Brokers: refs}
	}
	if !d.cluster.Kafka.Closed() {
		return nil
	}
	return weir.JobLoginArgs{Authority: d.brokers.Authority.Elem(), User: pulumi.String(job.User(j.Name))}
}

// output exports the description of the cluster and its connection settings, for ops and other programs. It
// resolves only after every resource is up to date. If one fails, the engine keeps the previous output, which
// still describes the actual cluster.
func (d *declaration) output() error {
	secured := d.cluster.Kafka != nil && d.cluster.Kafka.TLS != nil
	if secured {
		d.all = append(d.all, d.brokers.Trust, d.brokers.Security)
	}
	described := pulumi.All(d.all...).ApplyT(func(known []any) (string, error) {
		if secured {
			if trust, _ := known[len(known)-2].(*string); trust != nil {
				d.cluster.Kafka.TLS.Authority = *trust
			}
			if s, _ := known[len(known)-1].(*weir.KafkaSecurity); s != nil && s.Open != nil && *s.Open {
				d.cluster.Kafka.TLS.Open = true
			}
		}
		text, err := json.Marshal(d.cluster)
		return string(text), err
	})
	if d.cfg.Secrets != (Secrets{}) {
		described = pulumi.ToSecret(described)
	}
	d.ctx.Export(Output, described)
	return nil
}

// Declared reports whether a resource was declared by Program, based on the stack trace stored for it in the
// Pulumi state. The trace lists source positions such as project:///infra/stack/program.go#126, innermost call
// first. Resources that a program declares in addition to Program come from other files; nothing in a
// resource's name or inputs distinguishes the two.
func Declared(trace []string) bool {
	if len(trace) == 0 {
		return false
	}
	dir, _ := path.Split(trace[0])
	return strings.HasSuffix(dir, "/infra/stack/") && slices.ContainsFunc(trace, func(at string) bool { return strings.HasPrefix(at, dir+"program.go#") })
}

// connection returns the connection input for a machine, with its keys and passwords marked secret.
func (d *declaration) connection(machine string) weir.ConnectionArgs {
	m, _ := d.cluster.Machine(machine) // validation has checked that the machine exists
	return connection(m.Host)
}

func connection(h remote.Host) weir.ConnectionArgs {
	c := weir.ConnectionArgs{
		PrivateKey: secret(h.PrivateKey), Passphrase: secret(h.Passphrase), Password: secret(h.Password), SudoPassword: secret(h.SudoPassword),
	}
	carry.Over(&c, h)
	if h.Jump != nil {
		c.Jump = connection(*h.Jump)
	}
	return c
}

// The following helpers return nil for zero values, so that a diff only shows values that the user has set.

func text(s string) pulumi.StringPtrInput {
	if s == "" {
		return nil
	}
	return pulumi.StringPtr(s)
}

func texts(all []string) pulumi.StringArrayInput {
	if len(all) == 0 {
		return nil
	}
	return pulumi.ToStringArray(all)
}

func secret(s string) pulumi.StringPtrInput {
	if s == "" {
		return nil
	}
	return pulumi.ToSecret(pulumi.StringPtr(s)).(pulumi.StringPtrOutput)
}

func flag(b bool) pulumi.BoolPtrInput {
	if !b {
		return nil
	}
	return pulumi.BoolPtr(b)
}

// os returns the OS input, or nil if the config has no OS settings.
func (d *declaration) os() weir.HostOSPtrInput {
	o := d.cfg.OS
	if o.host() == (host.OS{}) {
		return nil
	}
	var args weir.HostOSArgs
	carry.Over(&args, o)
	return args
}

func (d *declaration) release() weir.ReleasePtrInput {
	k := d.cfg.Kafka
	if k == nil {
		return nil
	}
	r := weir.ReleaseArgs{Version: text(k.Version)}
	if k.Release != nil {
		r.Archive, r.Sha256 = text(k.Release.Archive), text(k.Release.SHA256)
	}
	return r
}

func (d *declaration) brokerRefs() weir.BrokerRefArray {
	var refs weir.BrokerRefArray
	for _, m := range d.cluster.Machines {
		if _, ok := d.cluster.Kafka.Brokers[m.Name]; ok {
			refs = append(refs, weir.BrokerRefArgs{
				Machine: pulumi.String(m.Name), Connection: d.connection(m.Name),
				Address: pulumi.String(net.JoinHostPort(m.Address, strconv.Itoa(d.cluster.Kafka.Port))), Properties: text(d.cluster.Kafka.LoginFrom()),
			})
		}
	}
	return refs
}
