package simulator

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"go.yaml.in/yaml/v3"

	"weir/infra/stack"
	"weir/infra/stack/applied"
	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/simulator/model"
	"weir/provision/inventory"
	"weir/provision/kafka"
)

// stackFile holds the keys of a stack file that scenarios edit. Machines are numbers; see [model.Name]. Its slices and
// maps are replaced, never modified.
type stackFile struct {
	version, heap string
	tls, security bool
	adopt         bool
	metadata      metadataStore
	// badSetting declares [model.BadSetting].
	badSetting bool
	// requestLimit declares [model.RequestLimit].
	requestLimit bool
	// oauth adds an identity provider to security.
	oauth bool
	// declaresOrders declares the topic that scenarios write to. Only the brokers' resource sees it.
	declaresOrders bool
	// brokers lists the brokers' original machines, whose numbers are also their IDs.
	brokers, voters, controllers []int
	// rackSize is the number of consecutive machines in each rack, or 0 without racks.
	rackSize, maxConcurrentRestarts int
	// static lists the voters in the settings, and implicitIDs omits kafka.brokers.
	static, implicitIDs bool
	// These keys have their defaults if they are 0. replicas declares declaredTopic.
	port, cleanerThreads, ensembleSize, replicas int
	rebuildThrottle, followerRate                string
	// hookDir, if set, declares a healthy period and both hooks; see [stackFile.addPacing].
	hookDir string
	// successors maps each replaced machine to its replacement.
	successors map[int]int
}

// current returns the machine that has taken the place of another, and the one that it replaced directly, or 0.
func (f stackFile) current(machine int) (now, replaces int) {
	for f.successors[machine] != 0 {
		machine, replaces = f.successors[machine], machine
	}
	return machine, replaces
}

// machines returns the declared machines in ascending order.
func (f stackFile) machines() (all []int) {
	for _, original := range slices.Concat(f.brokers, f.controllers) {
		now, _ := f.current(original)
		all = append(all, now)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// withSuccessor returns the file after a machine is replaced as docs/machines.md describes.
func (f stackFile) withSuccessor(old, successor int) stackFile {
	f.successors = maps.Clone(f.successors)
	if f.successors == nil {
		f.successors = map[int]int{}
	}
	f.successors[old] = successor
	return f
}

// firstControllerID is added to the number of a machine to give its dedicated controller an unused ID.
const firstControllerID = 3000

// String returns the value of weir:cluster.
func (f stackFile) String() string {
	type object = map[string]any
	brokers, controllers, replaces := object{}, object{}, map[int]int{}
	kafka := object{"mode": "kraft", "version": f.version, "heap": f.heap, "receipt": false, "brokers": brokers}
	for _, id := range f.brokers {
		now, replaced := f.current(id)
		brokers[model.Name(now)], replaces[now] = id, replaced
	}
	for _, original := range f.controllers {
		now, _ := f.current(original)
		controllers[model.Name(now)], kafka["controllers"] = firstControllerID+now, controllers
	}
	var voters []string
	for _, original := range f.voters {
		now, _ := f.current(original)
		voters = append(voters, model.Name(now))
	}
	if len(voters) > 0 && len(controllers) == 0 {
		kafka["voters"] = voters
	}
	if f.maxConcurrentRestarts > 0 {
		kafka["maxConcurrentRestarts"] = f.maxConcurrentRestarts
	}
	if f.implicitIDs {
		delete(kafka, "brokers")
	}
	if f.port > 0 {
		kafka["port"] = f.port
	}
	if config := f.config(); len(config) > 0 {
		kafka["config"] = config
	}
	if f.rebuildThrottle != "" {
		kafka["rebuildThrottle"] = f.rebuildThrottle
	}
	f.addPacing(kafka)
	if f.adopt {
		kafka["adopt"] = true
	}
	if f.tls {
		kafka["tls"] = object{}
	}
	if f.security {
		kafka["security"] = object{}
	} else {
		kafka["allowAnonymous"] = true
	}
	if f.security && f.oauth {
		kafka["security"] = object{"oauth": object{"issuer": "https://idp.example", "jwksUrl": "https://idp.example/keys", "audience": "kafka"}}
	}
	var machines []object
	for _, n := range f.machines() {
		m := object{"name": model.Name(n), "address": model.Address(n)}
		if f.rackSize > 0 {
			m["rack"] = string(rune('a' + (n-1)/f.rackSize))
		}
		if machines = append(machines, m); replaces[n] != 0 {
			m["replaces"] = model.Name(replaces[n])
		}
	}
	file := object{"machines": machines, "ssh": object{"agent": true, "insecureIgnoreHostKey": true}, "java": object{"install": false}, "kafka": kafka}
	if f.declaresOrders {
		file["topics"] = []object{{"name": "orders", "partitions": 3, "replicationFactor": 3}}
	}
	if f.replicas > 0 {
		file["topics"] = []object{{"name": declaredTopic, "partitions": 2, "replicationFactor": f.replicas}}
	}
	if f.metadata != inKRaft {
		file["zookeeper"] = object{"members": f.members()}
	}
	if f.metadata == inZooKeeper {
		kafka["mode"] = "zookeeper"
	}
	text, _ := json.Marshal(file)
	return string(text)
}

// config returns the value of kafka.config.
func (f stackFile) config() map[string]any {
	config := map[string]any{}
	if f.cleanerThreads > 0 {
		config["log.cleaner.threads"] = 1 + f.cleanerThreads
	}
	if f.badSetting {
		config[model.BadSetting] = 1
	}
	if f.requestLimit {
		config[model.RequestLimit] = 100
	}
	if f.followerRate != "" {
		config["follower.replication.throttled.rate"] = f.followerRate
	}
	if f.static {
		var voters []string
		machines, firstID := f.brokers, 0
		if len(f.controllers) > 0 {
			machines, firstID = f.controllers, firstControllerID
		}
		for _, n := range machines {
			voters = append(voters, fmt.Sprintf("%d@%s:9093", firstID+n, model.Address(n)))
		}
		config[kafka.VotersKey] = strings.Join(voters, ",")
	}
	return config
}

// yaml returns the text of the stack file.
func (f stackFile) yaml() string {
	return "encryptionsalt: " + salt() + "\nconfig:\n  " + clusterKey + ": " + f.String() + "\n"
}

const clusterKey = "weir:cluster"

// declaration is what weir's Pulumi program makes of a stack file.
type declaration struct {
	// inputs holds the inputs of the resources in simulated.
	inputs    map[resource.URN]property.Map
	inventory inventory.Cluster
	record    applied.Record
	err       error
}

// declarations caches the results of declare by the value of weir:cluster.
var declarations sync.Map

// declare runs the program. It must be called outside a bubble, because Pulumi's SDK leaves goroutines behind.
func (f stackFile) declare() declaration {
	text := f.String()
	if d, known := declarations.Load(text); known {
		return d.(declaration)
	}
	const root = "/project"
	d, values := declaration{inputs: map[resource.URN]property.Map{}}, map[string]string{clusterKey: text}
	config, err := parse.Cluster(config.Source{Stack: stackName, Root: root, Cluster: []byte(text)})
	if err == nil {
		d.inventory = catalog.Inventory(config, root)
		d.record, err = parse.Record(config, func(key string) (string, bool) { return values["weir:"+key], false })
	}
	if d.err = err; err == nil {
		d.err = pulumi.RunErr(stack.ProgramIn(root), pulumi.WithMocks("weir", stackName, &d), func(info *pulumi.RunInfo) { info.Config = values })
	}
	declarations.Store(text, d)
	return d
}

// declarationIn returns the declaration of a stack file on disk, which must have been declared before.
func declarationIn(file string) (declaration, error) {
	var parsed struct{ Config map[string]any }
	text, err := os.ReadFile(file)
	if err = errors.Join(err, yaml.Unmarshal(text, &parsed)); err != nil {
		return declaration{}, err
	}
	cluster, _ := json.Marshal(parsed.Config[clusterKey])
	d, known := declarations.Load(string(cluster))
	if !known {
		return declaration{}, fmt.Errorf("the scenario has not declared %s", cluster)
	}
	return d.(declaration), d.(declaration).err
}

// NewResource records the inputs of the simulated resources. They depend on each other, so the calls are not concurrent.
func (d *declaration) NewResource(r pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	if urn := urnOf(r.TypeToken, r.Name); slices.Contains(simulated, urn) {
		d.inputs[urn] = resource.FromResourcePropertyMap(r.Inputs)
	}
	return r.Name, r.Inputs, nil
}

// Call fails, because the program calls no functions.
func (*declaration) Call(pulumi.MockCallArgs) (resource.PropertyMap, error) {
	return nil, errors.ErrUnsupported
}

// layoutOf returns the nodes that a cluster declares.
func layoutOf(c inventory.Cluster) model.Layout {
	l := model.Layout{Brokers: map[int32]string{}, Voters: map[int32]string{}, Members: membersOf(c), Replicas: map[string]int{}}
	for _, topic := range c.Topics {
		l.Replicas[topic.Name] = int(topic.ReplicationFactor)
	}
	for machine, id := range c.Kafka.Brokers {
		l.Brokers[id] = machine
	}
	for machine, id := range c.Kafka.Voters() {
		if c.Kafka.Mode == string(kafka.KRaft) {
			l.Voters[id] = machine
		}
	}
	return l
}
