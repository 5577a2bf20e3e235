// Package days tests weir with random sequences of everyday commands on a real cluster of four brokers.
//
// A ledger holds the acknowledged records and the requested settings. After every step, franz-go, which weir does not use as a client,
// compares every in-sync replica with the ledger. The tests know weir only by its command line and its output.
//
// One test declares the cluster in a Pulumi program. Its updates use the Pulumi CLI, with renames, --replace, --target, no refresh,
// Ctrl-C and new working directories. A second stack declares, imports and destroys topics with the same names, as a Kafka client.
// Neither stack may delete a topic that it has only adopted.
//
// Some commands get careless arguments, machines reboot, and ops verify must pass or give advice that works. A failure prints the commands as a
// script. A new command must be added to actions or to excluded. To try another seed:
//
//	go test -tags soak -v -timeout 0 ./testenv/days -run KRaft -seed 7 -steps 200
//
// This package is not part of weir's public API.
package days
