package opsconn

import (
	"strings"
	"testing"

	"weir/provision/inventory"
)

func TestTool_AuthenticatesToSecuredCluster(t *testing.T) {
	c := inventory.Cluster{
		Machines: []inventory.Machine{{Name: "m1", Address: "10.0.0.1"}},
		Kafka:    &inventory.Kafka{Version: "4.4.0", Home: "/opt/kafka", Port: 9091, ConfigFile: "/etc/weir/kafka/server.properties", Brokers: map[string]int32{"m1": 0}},
	}
	for _, secured := range []bool{false, true} {
		if secured {
			c.Kafka.TLS = &inventory.TLS{Port: 9094, BrokersPort: 9091, PasswordsPort: 9096}
		}
		for tool, option := range map[string]string{"kafka-topics.sh": "--command-config", ConsoleProducer: "--producer.config", ConsoleConsumer: "--consumer.config"} {
			line := Tool(c, tool, "--list")
			if strings.Contains(line, option+" /etc/weir/kafka/login.properties") != secured || !strings.Contains(line, "10.0.0.1:9091") {
				t.Errorf("closed %t: got %s, want the option %s in a closed cluster alone", secured, line, option)
			}
		}
	}
}
