package config

// BindAddress is the value of monitoring.bind that selects each machine's address.
const BindAddress = "address"

// MetricsHost returns the address on which a machine serves metrics to Prometheus. c.Monitoring must not be nil.
func (c Config) MetricsHost(machine string) string {
	bind := c.Monitoring.Bind
	if bind == "" && c.Kafka != nil { // stack files from before the key existed rely on this
		bind = c.Kafka.Bind
	}
	if bind == "" || bind == BindAddress {
		return c.AddressOf(machine)
	}
	return bind
}
