package jobs

import (
	"net"
	"slices"
	"strconv"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/remote/address"
)

// defaultHTTPPort is the default port of a calculator's web page. It lies above the jobs' metrics ports.
const defaultHTTPPort = 9480

func checkHTTP(c *validate.Checker, path string, j *config.Job) {
	h := j.HTTP
	if h == nil {
		return
	}
	if j.Kind != config.Popularity {
		c.Add(path, "is only supported for jobs of kind %s, which serve a web page; remove it", config.Popularity)
		return
	}
	c.Port(path+".port", &h.Port, defaultHTTPPort)
	others := slices.ContainsFunc(c.Config.Machines, func(m config.Machine) bool { return m.Name == j.Machine && !m.Container })
	switch {
	case h.Access == "" && !others:
		h.Access = config.Public
	case h.Access == "":
		c.Add(path+".access", "is required; use %s to allow anyone who can reach the machine, or %s to require an access link or token", config.Public, config.Token)
	case h.Access != config.Public && h.Access != config.Token:
		c.Add(path+".access", "must be %[2]s or %[3]s, got %[1]q", h.Access, config.Public, config.Token)
	}
	if user := portUser(c, j); user != "" {
		c.Add(path+".port", "port %d is already used by %s on the same machine; choose a different port", h.Port, user)
	} else if h.Port > 0 && h.Port < address.FirstFreePort {
		c.Add(path+".port", "port %d is a privileged port; use %d or higher", h.Port, address.FirstFreePort)
	}
}

// portUser returns the name of the program that already uses the port of a job's web page, or "".
func portUser(c *validate.Checker, j *config.Job) string {
	port := j.HTTP.Port
	var listeners kafka.Endpoints
	if c.Config.Kafka != nil {
		listeners = kafkaListeners(*c.Config, j.Machine)
	}
	switch {
	case slices.Contains(listeners.Of(kafka.OnBrokers).Ports(), port):
		return "the broker"
	case slices.Contains(listeners.Ports(), port):
		return "the controller"
	case c.Config.ZooKeeper != nil && port == c.Config.ZooKeeper.ClientPort:
		return "ZooKeeper"
	case c.Config.IsMetricsPort(port):
		return "a job's metrics endpoint"
	}
	for i := range c.Config.Jobs {
		if other := &c.Config.Jobs[i]; other != j && other.Machine == j.Machine && other.HTTP != nil && other.HTTP.Port == port {
			return "job " + other.Name
		}
	}
	return ""
}

// kafkaListeners returns the listeners of the Kafka nodes on a machine. They include the plaintext listeners of a
// secured cluster, which are open while authentication is being enabled or disabled.
func kafkaListeners(c config.Config, machine string) (all kafka.Endpoints) {
	spec := c.KafkaSpec().WithDefaults()
	if spec.Security != nil {
		spec = spec.AtStage(kafka.Opened)
	}
	for _, n := range spec.Nodes() {
		if n.Machine == machine {
			all = append(all, spec.Endpoints().On(n)...)
		}
	}
	return all
}

// page returns the external address of a job's web page, or nil if the page is not exposed.
func page(c config.Config, j config.Job) *inventory.Page {
	if j.HTTP == nil {
		return nil
	}
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			return &inventory.Page{Address: net.JoinHostPort(m.Address, strconv.Itoa(j.HTTP.Port)), Access: j.HTTP.Access}
		}
	}
	return nil // validation has already reported the unknown machine
}

// readHTTP returns a job's HTTP settings from its flags, or nil if its web page is not exposed.
func readHTTP(args config.Settings) (*config.HTTP, error) {
	if args[httpFlag] == "" {
		return nil, nil
	}
	port, err := portOf(args[httpFlag])
	if port == defaultHTTPPort {
		port = 0
	}
	return &config.HTTP{Port: port, Access: args[accessFlag]}, err
}
