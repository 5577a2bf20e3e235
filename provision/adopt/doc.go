// Package adopt reads a ZooKeeper and Kafka cluster that was set up by hand and
// says what weir would have to declare to take it over as it is.
//
// [Read] asks one machine, and changes nothing. [Judge] makes one cluster of
// what the machines said: ids, addresses, ports, data directories and version,
// and every setting in which the cluster differs from what weir would write.
// What weir cannot take over is a problem, each with the machine, what was
// found, and what to do; nothing is left out in silence, as [Found.Different]
// lists what will not be as before.
//
// Limits: with ZooKeeper, one plaintext listener; one server of each kind a machine. Servers must run:
// what is stopped is not found.
//
// This package is not part of weir's public API.
package adopt
