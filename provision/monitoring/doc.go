// Package monitoring defines a cluster's monitoring setup: a JMX agent in each broker, the exporters,
// Prometheus and its alerts.
//
// [Agents] and [Spec] produce machine states, like other components. [Alerts] and the dashboard are data, from
// which the Prometheus and Grafana files, the reference documentation and the tests are generated.
//
// This package is not part of weir's public API.
package monitoring
