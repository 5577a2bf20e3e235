package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/jaas"
	"weir/provision/kafka/listener"
	"weir/provision/machine/properties"
)

// An adopted KRaft cluster keeps its listeners and their security configuration as ordinary Kafka settings.

// isAccessSetting reports whether a setting configures encryption, authentication or authorization.
func isAccessSetting(key string) bool {
	return listener.IsSecuritySetting(key) || slices.ContainsFunc(
		[]string{"listener.name.", "authorizer.", "super.users", "allow.everyone.if.no.acl.found", "connections.max.reauth.ms", "delegation.token.", "principal.builder.class"},
		func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// secured reports whether any server uses encryption, authentication or an authorizer.
func secured(servers []Server) bool {
	return slices.ContainsFunc(servers, func(s Server) bool {
		return s.settings["authorizer.class.name"] != "" ||
			slices.ContainsFunc(listener.Read(s.settings), func(l kafka.Listener) bool { return l.Protocol != kafka.Plaintext })
	})
}

// listeners returns a broker's listeners, its advertised address and its bind address. It generalizes
// [evaluator.listener] to several listeners.
func (j *evaluator) listeners(b Server) (all []kafka.Listener, address, bind string) {
	if j.found.Kafka.Mode != kafka.KRaft {
		var port int
		address, port, bind = j.listener(b)
		return []kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: port}}, address, bind
	}
	hosts := func(key string) map[string]listenerEntry {
		by := map[string]listenerEntry{}
		for text := range strings.SplitSeq(b.settings[key], ",") {
			if l, ok := parseListener(strings.TrimSpace(text)); ok {
				by[l.name] = l
			} else if strings.TrimSpace(text) != "" {
				j.add(b.Machine, "%s: invalid listener %q: expected NAME://HOST:PORT", j.line(b, key), text)
			}
		}
		return by
	}
	listens, advertised := hosts("listeners"), hosts("advertised.listeners")
	all = listener.Read(b.settings)
	for i, l := range all {
		at := cmp.Or(listens[l.Name], listenerEntry{name: l.Name, port: l.Port})
		announced := cmp.Or(advertised[l.Name], at)
		host := announced.host
		if wildcard(host) {
			host = strings.ToLower(j.machines[b.Machine].Hostname)
		}
		on := ""
		if wildcard(at.host) {
			on = "0.0.0.0"
		}
		differs := announced.port != l.Port || on == "" && !j.sameHost(b.Machine, at.host, host) || !j.sameHost(b.Machine, host, address) || on != bind
		// weir binds an external listener to all interfaces, or like the inter-broker listener.
		bindable := on != "" || bind == "" && j.sameHost(b.Machine, at.host, address)
		if i > 0 && l.Name != kafka.ControllerListener {
			j.clientListeners = append(j.clientListeners, clientListener{
				machine: b.Machine, Listener: l, host: host, port: announced.port, allInterfaces: on != bind, external: differs,
			})
		}
		switch external := i > 0 && l.Name != kafka.ControllerListener && differs; {
		case external && !bindable:
			j.add(b.Machine, "%s: listener %s binds to %s, unlike the inter-broker listener; bind it to all interfaces (%[2]s://:%[4]d), restart the server and retry", j.line(b, "listeners"), l.Name, at.host, l.Port)
		case external && b.Listens(l.Port):
		case announced.port != l.Port && !external:
			j.add(b.Machine, "%s: listener %s uses port %d but advertises port %d; the two ports must be the same", j.line(b, "advertised.listeners"), l.Name, l.Port, announced.port)
		case !b.Listens(l.Port):
			j.add(b.Machine, "%s: port %d is configured, but %s is not listening on it; correct the file, which was modified after the server started", j.line(b, "listeners"), l.Port, b.Java)
		case on == "" && !j.sameHost(b.Machine, at.host, host):
			j.add(b.Machine, "the broker listens on %s but advertises a different address, %s; it must listen on the advertised address or on all interfaces (listeners=%s://:%d)", at.host, host, l.Name, l.Port)
		case i > 0 && !j.sameHost(b.Machine, host, address):
			j.add(b.Machine, "%s: listener %s advertises %s but %s advertises %s; weir supports one address per machine, so use the same for both, restart the server and retry",
				j.line(b, "advertised.listeners"), l.Name, host, all[0].Name, address)
		case i > 0 && on != bind:
			j.add(b.Machine, "%s: some listeners bind to all interfaces and others to a single address; bind them all the same way, restart the server and retry", j.line(b, "listeners"))
		}
		if i == 0 {
			address, bind = host, on
		}
	}
	return all, address, bind
}

// line returns the file and line number at which a server sets key.
func (j *evaluator) line(s Server, key string) string {
	if n := properties.LineOf(s.Config, key); n > 0 {
		return fmt.Sprintf("%s, line %d", s.ConfigFile(), n)
	}
	return s.ConfigFile()
}

// controllerListener records the controllers' port and protocol, which must be the same on all of them.
func (j *evaluator) controllerListener(servers []Server) {
	found := map[string]string{}
	for _, s := range servers {
		if !slices.Contains(roles(s.settings), controllerRole) {
			continue
		}
		all := listener.Read(s.written)
		i := slices.IndexFunc(all, func(l kafka.Listener) bool { return l.Name == kafka.ControllerListener })
		if i < 0 {
			j.add(s.Machine, "%s does not define the listener %s", s.ConfigFile(), kafka.ControllerListener)
			continue
		}
		found[s.Machine] = fmt.Sprintf("%s on port %d", all[i].Protocol, all[i].Port)
		j.found.Kafka.ControllerPort, j.found.Kafka.ControllerProtocol = all[i].Port, all[i].Protocol
	}
	j.same("kafka controller listener", found)
}

// foreignClass returns the first third-party class named in a setting's value, or "" if all are built in.
func foreignClass(key, value string) string {
	var classes []string
	if strings.HasSuffix(key, "sasl.jaas.config") {
		m, _ := jaas.ParseSetting(value) // a running server does not use an invalid one
		classes = []string{m.Class}
	} else if strings.Contains(key, "class") && !strings.HasSuffix(key, ".class.path") {
		classes = strings.Split(value, ",")
	}
	for _, class := range classes {
		class = strings.TrimSpace(class)
		if class != "" && !kafka.IsBuiltInClass(class) {
			return class
		}
	}
	return ""
}

// refuseUnsupported reports the security settings that weir cannot preserve, with their line numbers.
func (j *evaluator) refuseUnsupported(servers []Server) {
	for _, s := range servers {
		for _, key := range slices.Sorted(maps.Keys(s.settings)) {
			value := s.settings[key]
			class := foreignClass(key, value)
			switch {
			case kraftManaged(key) || slices.Contains(reporters, key) || strings.HasPrefix(key, "confluent."):
			case strings.HasPrefix(key, "config.providers"):
				j.add(s.Machine, "%s: config providers (%s) are not supported; put the values directly in the file (weir encrypts secrets), restart the server and retry", j.line(s, key), key)
			case class != "" && isAccessSetting(key) || key == "security.providers" && value != "":
				j.add(s.Machine, "%s: %s refers to %s, which is not part of Apache Kafka; use a built-in class, restart the server and retry", j.line(s, key), key, cmp.Or(class, value))
			case strings.Contains(key, "sasl.") && strings.Contains(strings.ToUpper(value), "GSSAPI"):
				j.add(s.Machine, "%s: %s uses Kerberos (GSSAPI), which is not supported; switch to another mechanism such as SCRAM-SHA-512, restart the server and retry", j.line(s, key), key)
			}
		}
	}
}
