// Package model simulates Linux machines and the Kafka cluster that runs on them, for weir's simulator.
//
// A machine has files and systemd units, and responds to weir's scripts. Starting a unit starts a Kafka node, which is
// configured only by the files on its machine. The nodes form a quorum, register, replicate and serve the Kafka
// protocol, so weir's code observes the consequences of its own changes. A producer writes to every partition
// throughout.
//
// A [World] must be used inside a testing/synctest bubble. Requests take no virtual time, because sarama holds mutexes
// while it waits for them, and a goroutine that waits for a mutex stops the virtual clock. A request that would time out
// therefore fails immediately, with the error of a timeout.
//
// # Omissions
//
//   - weir: the Pulumi engine, for which there is a stand-in; all resources except the brokers, ZooKeeper and one topic; the
//     canary; ops verify; the optional preflight checks; the discovery in ops adopt; adoption with TLS or ZooKeeper;
//     concurrent runs; the disk reserve and ops disk free without a machine, whose scripts a seeded test interrupts in a
//     real shell.
//   - Machines: the shell of the scripts; uploads; the time that a reboot takes; several disks; /etc/fstab; the start check's record of
//     a loss, and its election of an incomplete copy.
//   - Network: delays, including the duration of a timeout and of a shutdown that hangs; partitions by port, or between
//     groups of machines; partitions that outlast the repair; the reuse of idle connections.
//   - Kafka: uncommitted metadata; stale metadata on a broker that is not cut off; log recovery; SASL; certificate expiry; a
//     new disk in a static quorum; custom listeners; consumer groups; copy bandwidth; moves between log directories.
//   - ZooKeeper: lagging dual writes; stalled leaders; chroots; TLS; versions before 3.5; growing the ensemble; transaction
//     logs; the restoration of a topic's znodes.
package model
