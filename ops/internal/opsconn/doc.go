// Package opsconn opens connections to the cluster that an inventory describes: SSH to its machines, the Kafka
// protocol to its brokers, and plain TCP to everything else. [OpenClient] connects with an application's credentials instead.
//
// It guarantees the following:
//
//   - Connections are opened on first use, or borrowed from the command's network.
//   - Every call has a timeout, even if its context has no deadline. An unreachable machine delays only the
//     calls that involve it, and only by a few seconds.
//   - If an address is not directly reachable but its machine accepts SSH, the connection is tunneled through
//     SSH automatically.
package opsconn
