package inventory

import "slices"

// Names of services other than jobs.
const (
	ZooKeeperService  = "zookeeper"
	KafkaService      = "kafka"
	ControllerService = "controller"
	SparkMaster       = "spark-master"
	SparkWorker       = "spark-worker"
	ExporterService   = "exporter"
	PrometheusService = "prometheus"
	MachineMetrics    = "machine-metrics"
)

// Service is a systemd unit declared on a machine.
type Service struct {
	// Name is one of the service name constants, or the name of a job.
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

// Services returns the services of a machine in dependency order, with jobs last.
func (c Cluster) Services(machine string) []Service {
	var all []Service
	if z := c.ZooKeeper; z != nil {
		if _, ok := z.Members[machine]; ok {
			all = append(all, Service{Name: ZooKeeperService, Unit: z.Unit, Port: z.ClientPort, DataDirs: []string{z.DataDir}})
		}
	}
	if k := c.Kafka; k != nil {
		if _, ok := k.Brokers[machine]; ok {
			all = append(all, Service{Name: KafkaService, Unit: k.Unit, Port: k.Port, DataDirs: append([]string{k.DataDir}, k.MoreDataDirs...)})
		}
		if k.Controllers.Has(machine) {
			all = append(all, Service{Name: ControllerService, Unit: k.Controllers.Unit, Port: k.Controllers.Port, DataDirs: []string{k.Controllers.DataDir}})
		}
	}
	if h := c.HDFS; h != nil {
		all = append(all, servicesOf(h.Servers, machine, h.DataDirs)...)
	}
	if s := c.Spark; s != nil {
		if machine == s.Master {
			all = append(all, Service{Name: SparkMaster, Unit: s.MasterUnit, Port: s.Port})
		}
		if slices.Contains(s.Workers, machine) {
			all = append(all, Service{Name: SparkWorker, Unit: s.WorkerUnit, Port: s.WorkerPort})
		}
	}
	if m := c.Monitoring; m != nil && m.Machine == machine && m.Exporter != "" { // not optional, because most alerts depend on the exporter
		all = append(all, Service{Name: ExporterService, Unit: m.Exporter})
	}
	for _, v := range servicesOf(c.Watchers, machine, nil) {
		v.Optional = v.Name != ExporterService
		all = append(all, v)
	}
	for _, j := range c.Jobs {
		if j.Machine == machine {
			all = append(all, Service{Name: j.Name, Unit: j.Unit, Job: true})
		}
	}
	return all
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

// servicesOf returns the services for the servers that run on machine. They share dataDirs.
func servicesOf(servers []Server, machine string, dataDirs []string) []Service {
	var all []Service
	for _, s := range servers {
		if s.Machine == machine {
			all = append(all, Service{Name: s.Name, Unit: s.Unit, Port: s.Port, DataDirs: dataDirs})
			dataDirs = nil // list shared directories only once, so that they are checked once
		}
	}
	return all
}
