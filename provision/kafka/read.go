package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/startcheck"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
)

// Read reconstructs the spec from a broker's files; it is the inverse of [States] for one machine. texts holds
// the machine's files by path, and version is the Kafka version. address is the machine's address, used for 0.8
// brokers that listen on all interfaces without advertising one.
//
// Brokers lists every broker named in the files, in order; brokers on other machines have ID -1. Machine and
// Release are left unset, as is Adopt, which no file records. Manually edited settings are returned in Config,
// because they are in effect.
func Read(texts map[string]string, version, address string) (s Spec, err error) {
	s = Spec{Version: version, Mode: ZooKeeper}
	if _, ok := LookUp(version); !ok {
		return s, fmt.Errorf("unsupported Kafka version %q; supported versions are %s", version, SupportedText())
	}
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+Unit])
	if err != nil || len(unit.Command) < 2 {
		return s, errorIn(Unit, err)
	}
	file := unit.Command[1]
	lines, err := properties.Parse(texts[file])
	if err != nil || lines["broker.id"]+lines["node.id"] == "" {
		return s, errorIn(file, err)
	}
	s.Heap, s.JVMOptions = unit.JVMSettings()
	s.readShutdownTimeout(unit.StopTimeout)
	s.StartWaitSeconds = startcheck.ReadWaitSeconds(texts[startcheck.DropIn(Unit)])
	s.KeepOpenFiles(unit.OpenFiles)
	s.Layout = layout.Layout{User: unit.User, ConfigDir: path.Dir(file)}.On(strings.Split(lines["log.dirs"], ",")...)
	s.DiskReserve = strings.TrimSpace(texts[s.Layout.ConfigDir+"/"+reserveSizeFile])
	s.Plain = !strings.HasPrefix(texts[file], "#")
	if lines["process.roles"] != "" {
		s.Mode, s.ControllerPort = KRaft, DefaultControllerPort
	} else if lines["zookeeper.metadata.migration.enable"] == "true" {
		s.transitional = Copying
		defer func() { s.transitional = InZooKeeper }()
	}
	if lines["process.roles"] == "broker" {
		s.Controllers = controllersIn(lines)
	}
	if connected := s.readZooKeeperConnect(lines, texts[s.ControllerFile()]); connected != "" {
		connect, chroot, _ := strings.Cut(connected, "/")
		s.ZooKeeper = strings.Split(connect, ",")
		if chroot != "" {
			s.Chroot = "/" + chroot
		}
	}
	b, port, err := parseBroker(lines)
	if err != nil {
		return s, errorIn(file, err)
	}
	b.Address = cmp.Or(b.Address, address)
	if err := s.readListeners(lines, texts, port); err != nil {
		return s, err
	}
	if s.Brokers, err = brokerList(texts[s.Layout.ConfigDir+"/producer.properties"], b); err != nil {
		return s, err
	}
	if s.Config, err = s.userConfig(b, texts[file], lines); err != nil {
		return s, err
	}
	s.Config, s.Secrets = internalize(s.Config, texts)
	s.JVMOptions, s.LogLevels = s.declaredJVMOptions(), s.version().logFormat().Read(texts[s.logging().Path])
	s.readOverride(texts)
	return s, nil
}

// controllersIn returns the controllers named in a properties file, in order and without IDs. It omits the
// temporary controllers of a ZooKeeper migration.
func controllersIn(lines map[string]string) (all []Controller) {
	addresses := strings.Split(lines[BootstrapControllersKey], ",")
	if list := lines[VotersKey]; list != "" {
		voters := Voters(list)
		addresses = addresses[:0]
		for _, id := range slices.Sorted(maps.Keys(voters)) {
			addresses = append(addresses, voters[id])
		}
	}
	for _, at := range addresses {
		if host, port, err := net.SplitHostPort(at); err == nil && port != strconv.Itoa(MigrationPort) {
			all = append(all, Controller{ID: -1, Address: host})
		}
	}
	return all
}

// ReadQuorum returns the hosts of the controllers that a broker's files name, and whether the broker is one of them.
func (s Spec) ReadQuorum(texts map[string]string) (hosts []string, votes bool) {
	lines, _ := properties.Parse(texts[s.ConfigFile()]) // Read has already parsed it
	list := lines[BootstrapControllersKey]
	if s.WithDefaults().Phase() == Migrated || lines["process.roles"] == "" {
		for at := range strings.SplitSeq(list, ",") {
			hosts = append(hosts, hostOf(at))
		}
		return slices.DeleteFunc(hosts, func(host string) bool { return host == "" }), false
	}
	for _, c := range controllersIn(lines) {
		hosts = append(hosts, c.Address)
	}
	return hosts, strings.Contains(lines["process.roles"], ControllerRole.String())
}

// ReadController reconstructs the spec of a dedicated controller from its machine's files. ok is false if the
// machine has no dedicated controller, and controllerOnly is true if it has no broker.
func ReadController(texts map[string]string) (s Spec, controllerOnly, ok bool) {
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+ControllerUnit])
	if err != nil || len(unit.Command) < 2 {
		return s, false, false
	}
	lines, err := properties.Parse(texts[unit.Command[1]])
	id, idErr := strconv.ParseInt(lines["node.id"], 10, 32)
	host, _, addrErr := endpoint(lines["advertised.listeners"])
	if errors.Join(err, idErr, addrErr) != nil || len(controllersIn(lines)) == 0 {
		return s, false, false
	}
	s.Controllers = []Controller{{ID: int32(id), Address: host}}
	if dir := lines["log.dirs"]; dir != (Spec{}).ControllerLayout().DataDir {
		s.ControllerDataDir = dir
	}
	if heap, _ := unit.JVMSettings(); heap != defaultControllerHeap {
		s.ControllerHeap = heap
	}
	if own, err := properties.Overrides(texts[unit.Command[1]]); err == nil {
		if markPattern.MatchString(lines[TruststoreKey]) {
			setMark(own, path.Dir(unit.Command[1]), currentMark)
		}
		s.ControllerConfig, _ = internalize(own, texts)
	}
	return s, texts[machine.UnitDir+"/"+Unit] == "", true
}

// readZooKeeperConnect returns the zookeeper.connect value. In KRaft mode, only the co-located
// controller has that setting, while the migration can still be rolled back.
func (s Spec) readZooKeeperConnect(broker map[string]string, controller string) string {
	if s.Mode != KRaft {
		return broker["zookeeper.connect"]
	}
	lines, _ := properties.Parse(controller) // an unparsable file is treated as empty
	return lines["zookeeper.connect"]
}

// parseBroker returns the broker described by the settings, and its port. Address is empty if the settings give
// only a wildcard address.
func parseBroker(lines map[string]string) (b Broker, port int, err error) {
	id, err := strconv.ParseInt(cmp.Or(lines["node.id"], lines["broker.id"]), 10, 32)
	if err != nil {
		return b, 0, err
	}
	bind, address, text := lines["host.name"], lines["advertised.host.name"], lines["port"]
	if list, named := lines["listeners"]; named {
		if bind, text, err = endpoint(list); err == nil {
			address, _, err = endpoint(lines["advertised.listeners"])
		}
		if err != nil {
			return b, 0, err
		}
	}
	wildcard := bind == "0.0.0.0" || bind == "::"
	if address == "" && !wildcard { // a plain file has no advertised address
		address = bind
	}
	b = Broker{ID: int32(id), Address: address, Rack: lines["broker.rack"]}
	if wildcard {
		b.Bind = bind
	}
	port, err = strconv.Atoi(text)
	return b, port, err
}

// endpoint parses the first entry of a listener list, such as PLAINTEXT://HOST:PORT. Clients use that entry.
func endpoint(list string) (host, port string, err error) {
	first, _, _ := strings.Cut(list, ",")
	_, address, _ := strings.Cut(first, "://")
	return net.SplitHostPort(address)
}

// brokerList returns the brokers named in producer.properties, with the local broker in its position.
func brokerList(text string, own Broker) ([]Broker, error) {
	clients, err := properties.Parse(text)
	if err != nil {
		return nil, errorIn("producer.properties", err)
	}
	all := []Broker{}
	for address := range strings.SplitSeq(cmp.Or(clients["bootstrap.servers"], clients["metadata.broker.list"]), ",") {
		if host, _, err := net.SplitHostPort(address); err == nil {
			all = append(all, Broker{ID: -1, Address: host})
		}
	}
	if i := slices.IndexFunc(all, func(b Broker) bool { return b.Address == own.Address }); i >= 0 {
		all[i] = own
		return all, nil
	}
	return append([]Broker{own}, all...), nil
}

// userConfig returns the user's settings: those marked as such in the file, and those whose values differ from
// weir's defaults.
func (s Spec) userConfig(b Broker, text string, lines map[string]string) (map[string]string, error) {
	own, err := properties.Overrides(text)
	if err != nil {
		return nil, err
	}
	marked := maps.Clone(own)
	fileHeader, placed := s.lines(b), s.articleSettings(s.BrokerNode(b))
	for key, value := range lines {
		if fileHeader[key] != value && !slices.ContainsFunc(placed, func(row setting) bool { return row.key == key }) {
			own[key] = value
		}
	}
	s.readPluginClients(own, marked)
	return own, nil
}
