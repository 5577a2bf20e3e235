// Package testenv runs machines as Docker containers. Each machine is a Debian system with systemd, sshd, a JRE
// and its own IP address. The "local" stack keeps its machines, while end-to-end tests discard theirs. Both
// access them like any other machine: only over SSH, with host key verification.
//
// Guarantees:
//   - [Ensure] is idempotent and safe to call from multiple goroutines and processes, including after a caller
//     crash or a host reboot. It reuses existing containers, and a machine keeps its data, address, host key
//     and machine-id until it is removed.
//   - Containers and networks without this package's labels are never modified or removed. The end of a [Lease]
//     only disconnects such containers from its network.
//   - If Spec.Project is set, machines owned by another project are rejected; see [Spec.CheckOwner]. Remove and
//     Sweep do not check ownership.
//   - A machine created with Spec.Disposable can be found and removed after the process that created it is
//     killed; see [SweepOrphans].
//
// Limitations: without a [Lease], the machines are reachable only from the Docker host, so the engine must run locally; see
// [DescribeEngine]. Inside a machine, /proc/sys is read-only and the clock is shared with the host.
//
// A stack's network is named "weir-STACK" and a machine's container "weir-STACK-NAME". Both carry the label
// "weir.stack".
package testenv
