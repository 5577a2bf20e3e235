package draft

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
	"weir/provision/zookeeper"
)

// Adopted describes an existing cluster that was set up without weir.
type Adopted struct {
	adopt.Found
	Archive, SHA256 string
	// Users holds the users to declare in the stack file.
	Users map[string]stack.User
}

// lines accumulates the YAML for a section's non-default settings.
type lines struct{ strings.Builder }

func (l *lines) add(key, value string) error {
	text, err := scalar(value)
	fmt.Fprintf(l, "      %s: %s\n", key, text)
	return err
}

func (l *lines) text(key, value string) (err error) {
	if value != "" {
		err = l.add(key, value)
	}
	return err
}

// dataDirs writes dataDir for a single directory, or dataDirs for several.
func (l *lines) dataDirs(dirs []string) error {
	if len(dirs) == 1 {
		return l.text("dataDir", dirs[0])
	}
	return l.list("dataDirs", dirs)
}

// list writes one item per line.
func (l *lines) list(key string, items []string) error {
	fmt.Fprintf(l, "      %s:\n", key)
	for _, item := range items {
		text, err := scalar(item)
		if err != nil {
			return err
		}
		fmt.Fprintf(l, "        - %s\n", text)
	}
	return nil
}

func (l *lines) number(key string, value, defaults int) {
	if value != defaults && value != 0 {
		fmt.Fprintf(l, "      %s: %d\n", key, value)
	}
}

// ids writes a map of machine names to IDs on one line.
func (l *lines) ids(key string, of map[string]int) error {
	var parts []string
	for _, machine := range slices.Sorted(maps.Keys(of)) {
		name, err := scalar(machine)
		if err != nil {
			return err
		}
		parts = append(parts, name+": "+strconv.Itoa(of[machine]))
	}
	fmt.Fprintf(l, "      %s: {%s}\n", key, strings.Join(parts, ", "))
	return nil
}

// settings writes the cluster's existing settings under config.
func (l *lines) settings(of map[string]string) error {
	return l.settingsIn("      # Settings of the running cluster. Removing a line restores weir's default.\n      config:\n", of)
}

func (l *lines) settingsIn(section string, of map[string]string) error {
	if len(of) == 0 {
		return nil
	}
	l.WriteString(section)
	for _, key := range slices.Sorted(maps.Keys(of)) {
		name, err1 := scalar(key)
		value, err2 := scalar(of[key])
		if err := cmp.Or(err1, err2); err != nil {
			return err
		}
		fmt.Fprintf(l, "        %s: %s\n", name, value)
	}
	return nil
}

// Sections returns the stack file sections that describe the cluster.
func (a Adopted) Sections() (string, error) {
	var l lines
	l.WriteString("    # adopt: true replaces the existing servers and keeps their data. It can stay after adoption.\n")
	if a.Kafka.Mode != kafka.KRaft {
		l.WriteString("    zookeeper:\n      adopt: true\n")
		if err := a.ensemble(&l); err != nil {
			return "", err
		}
	}
	l.WriteString("    kafka:\n      adopt: true\n")
	if a.Kafka.Mode == kafka.KRaft {
		l.WriteString("      mode: kraft\n")
	}
	if err := a.brokers(&l); err != nil {
		return "", err
	}
	l.WriteString("    # List the topics that weir should manage. Other existing topics are left unchanged.\n    topics: []\n")
	users, err := stack.Config{Users: a.Users}.Sections()
	return l.String() + string(users), err
}

func (a Adopted) ensemble(l *lines) error {
	z, defaults := a.ZooKeeper, zookeeper.Spec{}.WithDefaults()
	members := map[string]int{}
	for _, m := range z.Members {
		members[m.Machine] = m.ID
	}
	if err := cmp.Or(l.ids("members", members), l.text("dataDir", z.Layout.DataDir)); err != nil {
		return err
	}
	l.number("clientPort", z.ClientPort, defaults.ClientPort)
	l.number("peerPort", z.PeerPort, defaults.PeerPort)
	l.number("electionPort", z.ElectionPort, defaults.ElectionPort)
	l.number("tickTime", z.TickTime, defaults.TickTime)
	l.number("initLimit", z.InitLimit, defaults.InitLimit)
	l.number("syncLimit", z.SyncLimit, defaults.SyncLimit)
	return cmp.Or(l.text("heap", z.Heap), l.text("jvmOptions", z.JVMOptions), l.settings(z.Config))
}

func (a Adopted) controllers(l *lines) error {
	controllers := map[string]int{}
	for _, c := range a.Kafka.Controllers {
		controllers[c.Machine] = int(c.ID)
	}
	if len(controllers) == 0 {
		return nil
	}
	return cmp.Or(l.ids("controllers", controllers), l.text("controllerDataDir", a.Kafka.ControllerDataDir), l.text("controllerHeap", a.Kafka.ControllerHeap))
}

func (a Adopted) brokers(l *lines) error {
	k := a.Kafka
	brokers := map[string]int{}
	for _, b := range k.Brokers {
		brokers[b.Machine] = int(b.ID)
	}
	err := cmp.Or(l.ids("brokers", brokers), a.controllers(l), l.machines("voters", k.Voters), l.add("version", k.Version), l.dataDirs(k.Layout.DataDirs()))
	if err != nil {
		return err
	}
	if own := k.Listened(); len(own) == 0 {
		l.number("port", k.BaseListener().Port, 9092)
	} else {
		l.WriteString("      # The first listener is the inter-broker listener.\n      listeners:\n")
		for _, one := range own {
			fmt.Fprintf(l, "        - {name: %s, port: %d, protocol: %s}\n", one.Name, one.Port, one.Protocol)
		}
	}
	externalListeners(l, k.ExternalListeners)
	if len(k.Secrets) > 0 {
		l.WriteString("      # The values of these settings are stored above as encrypted secrets.\n      secrets:\n")
		for _, name := range slices.Sorted(maps.Keys(k.Secrets)) {
			fmt.Fprintf(l, "        - %s\n", name)
		}
	}
	err = cmp.Or(l.text("bind", k.Brokers[0].Bind), l.text("chroot", k.Chroot), l.text("heap", k.Heap), l.text("jvmOptions", k.JVMOptions))
	l.number("openFiles", k.OpenFiles, kafka.OpenFiles)
	if a.Archive != "" && err == nil {
		var archive string
		archive, err = scalar(a.Archive)
		fmt.Fprintf(l, "      release: {archive: %s, sha256: %q}\n", archive, a.SHA256)
	}
	return cmp.Or(err, l.settings(k.Config), l.settingsIn("      # Settings that differ between the dedicated controllers and the brokers.\n      controllerConfig:\n", k.ControllerConfig),
		l.overrides(k.Overrides))
}

// externalListeners writes the listeners that have their own advertised addresses.
func externalListeners(l *lines, all []kafka.ExternalListener) {
	if len(all) > 0 {
		l.WriteString("      externalListeners:\n")
	}
	for _, x := range all {
		fmt.Fprintf(l, "        - name: %s\n          port: %d\n          protocol: %s\n", x.Name, x.Port, x.Protocol)
		if x.Bind != "" {
			fmt.Fprintf(l, "          bind: %q\n", x.Bind)
		}
		if x.Advertised != "" {
			fmt.Fprintf(l, "          advertised: %q\n", x.Advertised)
			continue
		}
		l.WriteString("          machines:\n")
		for _, name := range slices.Sorted(maps.Keys(x.Machines)) {
			fmt.Fprintf(l, "            %q: %q\n", name, x.Machines[name])
		}
	}
}
