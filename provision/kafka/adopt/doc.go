// Package adopt inspects an existing, manually installed ZooKeeper and Kafka cluster, and derives the declaration
// that adopts it in its current form.
//
// [Read] inspects one machine without changing it. [Evaluate] combines the results from all machines into a
// description of one cluster: its IDs, addresses, ports, data directories and version, and every setting that
// differs from weir's defaults. Anything that weir cannot adopt is reported as a problem that names the
// machine, the finding and a fix. Nothing is dropped silently: [Found.BehaviorChanges] lists the differences
// that adoption will cause.
//
// Limitations: in ZooKeeper mode, brokers must have a single plaintext listener. Each machine can run at most one
// server of each kind. Servers must be running, because stopped servers are not detected.
//
// This package is not part of weir's public API.
package adopt
