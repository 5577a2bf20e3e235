package inventory

// Names of services that several packages refer to.
const (
	ZooKeeperService  = "zookeeper"
	KafkaService      = "kafka"
	ControllerService = "controller"
	ExporterService   = "exporter"
	PrometheusService = "prometheus"
	MachineMetrics    = "machine-metrics"
)

// Service is a systemd unit declared on a machine.
type Service struct {
	// Name identifies the kind of service, such as KafkaService, or is the name of a job.
	Name string
	Unit string
	// Port is the service's client port, or 0 if it is not checked.
	Port int
	// DataDirs are the service's data directories. The first one also holds its identity.
	DataDirs []string
	// Job is true if the service is a job. Jobs are checked separately.
	Job bool
	// Optional is true if the cluster works without the service, whose package may be unavailable on a machine.
	Optional bool
}

// Server is one server process of a component that has several kinds of servers.
type Server struct {
	// Name is the kind of server, such as "namenode" or "datanode".
	Name    string `json:"name"`
	Machine string `json:"machine"`
	Unit    string `json:"unit"`
	// Port is the server's client port.
	Port int `json:"port"`
}

// ServicesOf returns the services for the servers that run on machine. They share dataDirs.
func ServicesOf(servers []Server, machine string, dataDirs []string) []Service {
	var all []Service
	for _, s := range servers {
		if s.Machine == machine {
			all = append(all, Service{Name: s.Name, Unit: s.Unit, Port: s.Port, DataDirs: dataDirs})
			dataDirs = nil // list shared directories only once, so that they are checked once
		}
	}
	return all
}
