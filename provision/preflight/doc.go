// Package preflight checks that machines are suitable for their declared roles before anything is changed on
// them.
//
// Run inspects all machines concurrently with a few read-only scripts each. It evaluates the results together,
// because some checks, such as clock skew, compare machines with each other. A finding is either a refusal,
// which blocks changes to the machine, or advice, which does not. Checks that package machine also performs
// during a run are delegated to it, so that the messages are identical.
//
// # Refusals and advice
//
//   - ssh: Refused if the machine is unreachable, its host key does not match, authentication fails or the user
//     cannot become root. Advice if the login shell prints output before every command.
//   - systemd: Refused if the machine was not booted with systemd, or if systemd is missing a directive that a new
//     service needs, such as LoadCredential. Advice for an installed service, and for other unknown directives.
//   - cluster: Refused if the machine belongs to another cluster.
//   - architecture: Refused if the CPU architecture differs from the declared one.
//   - tools: Refused if a program that weir's scripts need is missing.
//   - java: Refused if Java is missing and cannot be installed, or if it is older than version 11 (17 for Kafka
//     4). Advice if a broker's Java does not have the module jdk.compiler, which the start check needs.
//   - ports: Refused if another process is listening on a required port.
//   - mounts: Refused if /etc/fstab lists a disk for a data directory that is not mounted, or if a data directory
//     is on another mount than the one that weir recorded.
//   - space: Refused if there is not enough free disk space to start: 1 GiB for a broker's data, 512 MiB for
//     ZooKeeper or a dedicated controller, 128 MiB for a job and 256 MiB for a new release.
//   - storage: Refused if data would be stored in memory (tmpfs), on a network file system, on a read-only file
//     system, or on an overlay file system outside a container. Also refused if programs would be on a file
//     system mounted noexec, or if a broker's log directory contains a directory that is not a partition, other
//     than an empty lost+found. Advice if a data directory is not mounted with noatime.
//   - memory: Refused if the JVM heaps exceed the machine's memory; the heaps of all containers count together.
//     Advice if the heaps take more than half of the memory, or if the machine has swap and vm.swappiness stays
//     above 10.
//   - kernel: Advice if another file would override one of weir's kernel settings at the next boot. The finding
//     names the file and the line.
//   - limits: Advice if the services cannot get the open file limit that they need.
//   - clock: Refused if a clock is more than 30 s off from the others. Advice if it is more than 0.5 s off or
//     is not synchronized. The median clock is treated as correct, so only the outlier is reported.
//   - names: Refused if an address does not belong to the machine, or if a host name does not resolve or
//     resolves to a loopback address such as 127.0.0.1.
//   - reach: Refused before the first installation if ports on the other machines are unreachable. After the
//     first installation, this is only advice.
//   - tunnels: Refused if sshd denies a tunnel that a first installation needs, or if that leaves no broker
//     reachable. Advice for any other tunnel that is needed and denied.
//   - monitoring: Advice if the package of Prometheus or of the node exporter is unavailable, or if Prometheus's
//     machine cannot reach a metrics port.
//
// Preflight does not measure disk performance, and it tests each port only from the machines that will connect
// to it. Time zones do not matter, because clocks are compared in Unix time.
//
// This package is not part of weir's public API.
package preflight
