package draft

import (
	"maps"
	"slices"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
	"weir/provision/zookeeper"
)

// Adopted describes an existing cluster that was set up without weir.
type Adopted struct {
	adopt.Found
	Archive, SHA256 string
	// Users holds the users to declare in the stack file.
	Users map[string]config.User
}

// Sections returns the stack file sections that describe the cluster.
func (a Adopted) Sections() (string, error) {
	c := config.Config{Kafka: a.kafkaSection(), Users: a.Users}
	if a.Kafka.Mode != kafka.KRaft {
		c.ZooKeeper = a.zooKeeperSection()
	}
	text, err := stackfile.AdoptedSections(c)
	return string(text), err
}

func (a Adopted) zooKeeperSection() *config.ZooKeeper {
	z := a.ZooKeeper
	defaults := zookeeper.Spec{}.WithDefaults()
	section := &config.ZooKeeper{
		Adopt:        true,
		Members:      map[string]int{},
		DataDir:      z.Layout.DataDir,
		ClientPort:   unlessDefault(z.ClientPort, defaults.ClientPort),
		PeerPort:     unlessDefault(z.PeerPort, defaults.PeerPort),
		ElectionPort: unlessDefault(z.ElectionPort, defaults.ElectionPort),
		TickTime:     unlessDefault(z.TickTime, defaults.TickTime),
		InitLimit:    unlessDefault(z.InitLimit, defaults.InitLimit),
		SyncLimit:    unlessDefault(z.SyncLimit, defaults.SyncLimit),
		Heap:         z.Heap,
		JVMOptions:   z.JVMOptions,
		Config:       z.Config,
	}
	for _, m := range z.Members {
		section.Members[m.Machine] = m.ID
	}
	return section
}

func (a Adopted) kafkaSection() *config.Kafka {
	k := a.Kafka
	section := &config.Kafka{
		Adopt:            true,
		Version:          k.Version,
		Secrets:          slices.Sorted(maps.Keys(k.Secrets)),
		Bind:             k.Brokers[0].Bind,
		Chroot:           k.Chroot,
		Heap:             k.Heap,
		JVMOptions:       k.JVMOptions,
		OpenFiles:        unlessDefault(k.OpenFiles, kafka.OpenFiles),
		Config:           k.Config,
		ControllerConfig: k.ControllerConfig,
	}
	section.AllowAnonymous = k.AdmitsAnonymous()
	setNodes(section, k)
	setListeners(section, k)
	if dirs := k.Layout.DataDirs(); len(dirs) == 1 {
		section.DataDir = dirs[0]
	} else {
		section.DataDirs = dirs
	}
	if a.Archive != "" {
		section.Release = &config.Release{Archive: a.Archive, SHA256: a.SHA256}
	}
	for _, o := range k.Overrides {
		section.Overrides = append(section.Overrides, config.Override{
			Machines: o.Machines, Heap: o.Heap, JVMOptions: o.JVMOptions, DataDirs: o.DataDirs, Config: o.Config,
		})
	}
	return section
}

// setNodes sets the mode, and the ids and roles of the nodes.
func setNodes(section *config.Kafka, k kafka.Spec) {
	if k.Mode == kafka.KRaft {
		section.Mode = string(kafka.KRaft)
	}
	section.Voters = k.Voters
	section.Brokers = map[string]int32{}
	for _, b := range k.Brokers {
		section.Brokers[b.Machine] = b.ID
	}
	if len(k.Controllers) == 0 {
		return
	}
	section.ControllerDataDir = k.ControllerDataDir
	section.ControllerHeap = k.ControllerHeap
	section.Controllers = map[string]int32{}
	for _, c := range k.Controllers {
		section.Controllers[c.Machine] = c.ID
	}
}

func setListeners(section *config.Kafka, k kafka.Spec) {
	const defaultPort = 9092
	for _, l := range k.Listened() {
		section.Listeners = append(section.Listeners, config.Listener(l))
	}
	if len(section.Listeners) == 0 {
		section.Port = unlessDefault(k.BaseListener().Port, defaultPort)
	}
	for _, l := range k.ExternalListeners {
		external := config.ExternalListener{
			Name: l.Name, Port: l.Port, Protocol: l.Protocol, Bind: l.Bind, Advertised: l.Advertised,
		}
		if l.Advertised == "" {
			external.Machines = l.Machines
		}
		section.ExternalListeners = append(section.ExternalListeners, external)
	}
}

// unlessDefault returns 0 for a default value, which omits the key.
func unlessDefault(value, defaultValue int) int {
	if value == defaultValue {
		return 0
	}
	return value
}
