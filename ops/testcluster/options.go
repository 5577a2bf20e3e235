package testcluster

// Options describes the cluster. The zero value is a single KRaft broker running the newest Kafka version.
type Options struct {
	// Brokers is the number of brokers, each on its own machine. The default is 1.
	Brokers int
	// Version is the Kafka version, such as "3.9.2", or "3.9" for the newest patch release. The default is the
	// newest version or, with ZooKeeper, the last version that supports it.
	Version string
	// ZooKeeper stores the metadata in a ZooKeeper ensemble instead of using KRaft.
	ZooKeeper bool
	// TLS enables TLS for client connections.
	TLS bool
	// User enables SASL/SCRAM over TLS and creates a user with this name and full permissions. With Like or Include,
	// it selects a declared user instead, and is optional if there is only one.
	User string
	// Config holds broker configs by their Kafka names. They add to or override the test cluster's defaults.
	Config map[string]string
	// Like copies a stack's Kafka version, topics, users, ACLs and the broker settings that clients can notice. It is the name of a
	// stack in the project that contains the working directory, or the path of a stack file.
	Like string
	// Include lists team files whose topics and users to create. It cannot be combined with Like.
	Include []string
	// Reuse takes the running cluster that has the same options, files and build of weir, and leaves it running for 30
	// idle minutes. Concurrent runs and packages share it. A run that finds it unused resets it to the declared state.
	Reuse bool
	// Say receives progress messages, one line per call. If it is nil, they are discarded.
	Say func(string)
}
