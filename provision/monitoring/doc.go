// Package monitoring defines a cluster's monitoring setup: a JMX agent in each broker, the exporters,
// Prometheus and its alerts.
//
// [Agents] and [Spec] produce machine states, like other components. [Alerts] and the dashboard are data, from
// which the Prometheus and Grafana files, the reference documentation and the tests are generated.
//
// Broker metrics come from a Java agent, because a metrics reporter needs settings that prevent a broker from starting if
// its JARs are missing.
//
// Redundant monitoring is two identical servers without failover, whose alerts Alertmanager deduplicates. Each server
// scrapes both exporters and each rule merges the results, so the same files work for an external Prometheus. The pair and
// the watchdog are explicit keys, because an alert that always fires would page the users of an existing stack.
//
// This package is not part of weir's public API.
package monitoring
