package config

// How classifies the effect of changing a key on a running cluster.
type How string

// The possible effects of changing a key.
const (
	// Live changes interrupt neither the brokers nor ZooKeeper.
	Live How = "live"
	// Rolls changes cause a rolling restart of the servers that read the key.
	Rolls How = "rolls"
	// Steps changes are applied in several stages, in an order that preserves the data.
	Steps How = "steps"
	// Refused changes make preview and up fail before anything is modified.
	Refused How = "refused"
)

// Change describes the effect of changing one key.
type Change struct {
	How How
	// Note explains how to make a refused change manually. For other changes, it describes side effects.
	Note string
	// Risks tells a reviewer what else the change can affect.
	Risks Risk
}

// Risk is a set of consequences that the summary of a change points out. A key that has no risk other than Restart, and
// is not below a key with Access, has unknown consequences. Changing it always needs review.
type Risk uint8

// The risks of changing a key.
const (
	// Data means that any change can delete, expire or abandon data.
	Data Risk = 1 << iota
	// DataIfReduced is like Data, but only if the key or one of its entries is removed, or its number is lowered.
	DataIfReduced
	// DataIfEnabled is like Data, but only if the key becomes true.
	DataIfEnabled
	// Access means that the key, and every key below it, determines who can reach the cluster or its machines, or
	// which code runs with their credentials.
	Access
	// Restart means that a Live change of the value restarts something other than a broker or ZooKeeper.
	Restart
	// Harmless means that no value of the key affects data or access. The keys below it have their own risks.
	Harmless
)

// Changes maps keys to the effect of changing them. A key is named by its type and its YAML name, such as
// "ZooKeeper.clientPort".
type Changes map[string]Change

// Recovery states whether ops stack recover reconstructs a key. A key that is not recovered includes the keys below it.
type Recovery uint8

// The possible results of recovering a key.
const (
	// Recovered keys are read from the machines or from the cluster.
	Recovered Recovery = iota
	// Lost keys leave no trace there. Recovery lists them, so that the user can set them again.
	Lost
	// Unlisted keys are neither recovered nor listed, for example because the command's flags supply them.
	Unlisted
)

// Key is the row that describes one key of the stack file. The reference, the review of a change and the list of
// unrecoverable keys are derived from it.
type Key struct {
	// Name consists of the section's type and the YAML name, such as "ZooKeeper.clientPort".
	Name string
	// How, Note and Risks are as in [Change].
	How      How
	Note     string
	Risks    Risk
	Recovery Recovery
}
