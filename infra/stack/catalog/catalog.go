// Package catalog lists the components of the stack file, and combines their inventories, warnings, releases and
// states.
package catalog

import (
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/component/backup"
	"weir/infra/stack/component/connect"
	"weir/infra/stack/component/hdfs"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/component/kafka"
	"weir/infra/stack/component/machines"
	"weir/infra/stack/component/monitoring"
	"weir/infra/stack/component/spark"
	"weir/infra/stack/component/topics"
	"weir/infra/stack/component/users"
	"weir/infra/stack/component/zookeeper"
	"weir/infra/stack/config"
)

// Servers returns the components that install servers. Each follows the components that it depends on.
func Servers() []component.Server {
	servers := []component.Server{zookeeper.Component{}, kafka.Component{}, hdfs.Component{}, spark.Component{}, connect.Component{}, backup.Component{}}
	return append(servers, monitoring.New(servers))
}

// Jobs returns the component for the jobs section, including the job kinds that the servers add.
func Jobs() jobs.Component { return jobs.New(Servers()) }

// All returns all components, in the order in which they are validated.
func All() []component.Component { return around(Servers()) }

// Configured is like All, but omits the servers whose sections are not in the config.
func Configured(c config.Config) []component.Component { return around(ConfiguredServers(c)) }

// ConfiguredServers returns the servers whose sections are in the config.
func ConfiguredServers(c config.Config) []component.Server {
	return slices.DeleteFunc(Servers(), func(s component.Server) bool { return !s.Configured(c) })
}

// around adds the components that every config has to the servers.
func around(servers []component.Server) []component.Component {
	all := []component.Component{machines.Component{}}
	for _, server := range servers {
		all = append(all, server)
	}
	return append(all, topics.Component{}, Jobs(), users.New(Jobs()))
}

// Monitoring returns the component for the monitoring section, which watches the other servers.
func Monitoring() monitoring.Component { return monitoring.New(Servers()) }
