package loglevel

import (
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
)

// Node is a running broker or controller. Requests about its loggers must go to the node itself.
type Node struct {
	Machine string
	ID      int32
	// Address is the host:port of a broker listener, or of the controller listener if Dedicated is true.
	Address string
	// Dedicated is true for a controller that runs as a separate process.
	Dedicated bool
}

func (n Node) String() string {
	if n.Dedicated {
		return fmt.Sprintf("controller %d", n.ID)
	}
	return fmt.Sprintf("broker %d", n.ID)
}

// Running returns the effective level of every logger that exists on the node. b must be connected to the node.
func (n Node) Running(b *sarama.Broker) (Levels, error) {
	entries, err := adminapi.SettingsOf(b, adminapi.Loggers(n.ID))
	running := Levels{}
	for _, e := range entries {
		running[e.Name] = e.Value
	}
	return running, err
}

// Set changes the levels of the node's loggers. A name that is not a logger on the node, such as most packages,
// represents the existing loggers below it.
func (n Node) Set(b *sarama.Broker, declared, levels Levels) error {
	running, err := n.Running(b)
	if err != nil {
		return err
	}
	set := map[string]string{}
	for name := range levels {
		for _, logger := range running.Affected(declared, name) {
			set[logger] = levels.Of(logger)
		}
	}
	return n.alter(b, adminapi.Change{Set: set})
}

func (n Node) alter(b *sarama.Broker, change adminapi.Change) error {
	if len(change.Set)+len(change.Unset) == 0 {
		return nil
	}
	return adminapi.Alter(b, adminapi.Loggers(n.ID), change, false)
}

// maxRounds bounds the requests of Restore. It needs about one for each level of the logger hierarchy.
const maxRounds = 10

// Restore returns the given loggers and their descendants to the declared levels. It returns the differences that
// it corrected.
//
// Kafka reports only effective levels, so a logger that was set to the level of its parent is noticed only after
// the parent has changed. Restore therefore repeats until nothing differs.
func (n Node) Restore(b *sarama.Broker, declared Levels, loggers ...string) (corrected []Difference, err error) {
	outside := func(logger string) bool {
		return !slices.ContainsFunc(loggers, func(ancestor string) bool { return Within(logger, ancestor) })
	}
	for round := range maxRounds {
		running, err := n.Running(b)
		if err != nil {
			return nil, err
		}
		if round == 0 {
			corrected = slices.DeleteFunc(Differences(declared, running), func(d Difference) bool { return outside(d.Logger) })
		}
		wrong := slices.DeleteFunc(differing(declared, running), outside)
		if len(wrong) == 0 {
			return corrected, nil
		}
		if err := n.alter(b, correction(declared, running, wrong)); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%s accepts the log levels but does not apply them", n)
}

// correction returns the change that gives the wrong loggers their declared levels. It unsets a logger if
// possible, so that the logger follows later changes to its parent.
func correction(declared, running Levels, wrong []string) adminapi.Change {
	change := adminapi.Change{Set: map[string]string{}}
	for _, logger := range wrong {
		if canInherit(declared, running, logger) {
			change.Unset = append(change.Unset, logger)
		} else {
			change.Set[logger] = declared.Of(logger)
		}
	}
	return change
}
