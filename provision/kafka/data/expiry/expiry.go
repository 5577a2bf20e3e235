// Package expiry predicts which records Kafka deletes after a change of settings, and refuses such a change
// without the user's consent.
//
// This package is not part of weir's public API.
package expiry

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// AllTopics represents every topic, in a [Consent] and in an [Expiry] of a cluster that cannot list its topics.
const AllTopics = "*"

// Expiry describes the records of one topic that a change lets Kafka delete.
type Expiry struct {
	// Topic is the topic's name, or "*" if the topics could not be listed.
	Topic string `json:"topic"`
	// Records counts the offsets that are already beyond the new limits. Kafka can delete fewer, because it deletes whole
	// segments, and compaction keeps the last record of each key.
	Records int64 `json:"records"`
	// Bytes estimates the size of those records in one replica, from the average record size.
	Bytes int64 `json:"bytes"`
	// TotalRecords counts all offsets of the affected partitions.
	TotalRecords int64 `json:"totalRecords"`
	// Unknown is the reason why the counts are incomplete.
	Unknown string `json:"unknown,omitempty"`
	// Uncountable is true if a setting deletes data that the counts cannot include, such as offloaded records or committed offsets.
	Uncountable bool `json:"uncountable,omitempty"`
	// Inherited is true if the brokers' settings change, and false if the topic's do.
	Inherited bool `json:"inherited"`
	// Settings lists the effective values that change.
	Settings []Setting `json:"settings"`
	// Unwritten is true if records expire because of a setting that the user did not edit.
	Unwritten bool `json:"unwritten"`
	// Adopted is true if the stack did not create the topic whose settings it changes.
	Adopted bool `json:"adopted,omitempty"`
	// NeedsConsent is true if the change is refused without --yes-delete-data.
	NeedsConsent bool `json:"needsConsent"`
	// Refused is the reason why the change is refused even with that flag: it would damage an internal topic.
	Refused string `json:"refused,omitempty"`
}

// Setting is the change of one effective value.
type Setting struct {
	Name string `json:"name"`
	From string `json:"from"` // From is the value that keeps the records.
	To   string `json:"to"`   // To is the value after the change.
}

// String describes the expiry in one line.
func (e Expiry) String() string {
	if e.Refused != "" {
		return "would damage internal topic " + e.Topic
	}
	var changes []string
	for _, s := range e.Settings {
		changes = append(changes, fmt.Sprintf("%s from %s to %s", s.Name, s.From, s.To))
	}
	return fmt.Sprintf("%s, by changing %s", e.amount(), strings.Join(changes, ", "))
}

func (e Expiry) amount() string {
	total := phrase.Count(e.TotalRecords, "record")
	switch {
	case e.Topic == AllTopics:
		return fmt.Sprintf("can expire records in any topic (%s)", e.Unknown)
	case e.Uncountable:
		return fmt.Sprintf("can delete data in topic %s (%s)", e.Topic, e.Unknown)
	case e.Unknown != "":
		return fmt.Sprintf("expires an unknown number of records in topic %s (%s)", e.Topic, e.Unknown)
	case e.TotalRecords == 0:
		return fmt.Sprintf("shortens the retention of topic %s (it has no records yet)", e.Topic)
	case e.Records == 0:
		return fmt.Sprintf("shortens the retention of %s in topic %s (none expires yet)", total, e.Topic)
	case e.Bytes == 0:
		return fmt.Sprintf("expires up to %d of %s in topic %s", e.Records, total, e.Topic)
	}
	return fmt.Sprintf("expires up to %d of %s (about %s) in topic %s", e.Records, total, phrase.Bytes(e.Bytes), e.Topic)
}

// keepLines returns the lines of the stack file that keep the current settings, with an introduction.
func (e Expiry) keepLines() string {
	where := "the config of topic " + e.Topic
	if e.Inherited {
		where = "kafka.config"
	}
	text := "\n  to keep the current settings, put these lines in " + where + ":"
	for _, s := range e.Settings {
		if s.From == "" || strings.Contains(s.From, ",") {
			s.From = strconv.Quote(s.From)
		}
		text += "\n    " + s.Name + ": " + s.From
	}
	return text
}

// Consent lists the topics whose records may expire in one run. It can contain [AllTopics].
type Consent []string

// ConsentToAll returns the consent that a flag for all topics gives.
func ConsentToAll(given bool) Consent {
	if given {
		return Consent{AllTopics}
	}
	return nil
}

// Refusal returns an error if one of the expiries is refused whatever the consent.
func Refusal(all []Expiry) error {
	for _, e := range all {
		if cause, next, _ := strings.Cut(e.Refused, "\n"+hint.Line("")); cause != "" {
			return hint.Wrap(errors.New(cause), "%s", next)
		}
	}
	return nil
}

// Missing returns the expiries that need consent and do not have it.
func (c Consent) Missing(all []Expiry) []Expiry {
	return slices.DeleteFunc(slices.Clone(all), func(e Expiry) bool {
		return !e.NeedsConsent || slices.Contains(c, e.Topic) || slices.Contains(c, AllTopics)
	})
}

// Check returns an error if a change of the stack file is refused, or is missing consent. The error then has the lines that keep the settings.
func (c Consent) Check(all []Expiry) error {
	missing := c.Missing(all)
	if err := Refusal(all); err != nil || len(missing) == 0 {
		return err
	}
	text := "the update expires records"
	if slices.ContainsFunc(missing, func(e Expiry) bool { return e.Unwritten }) {
		text = "the update expires records by resetting settings that were made outside the stack file"
	} else if slices.ContainsFunc(missing, func(e Expiry) bool { return e.Adopted }) {
		text = "the update expires records of a topic that this stack did not create"
	}
	for i, e := range missing {
		text += "\n  it " + e.String()
		if i == len(missing)-1 || missing[i+1].keepLines() != e.keepLines() {
			text += e.keepLines()
		}
	}
	return hint.Wrap(errors.New(text), "add those lines, or let the records expire with %s (docs/data.md#changes-that-expire-records)", c.Command(missing))
}

// Command returns the command that consents to the expiries as well, for a message.
func (c Consent) Command(all []Expiry) string {
	topics := slices.Clone(c)
	for _, e := range all {
		topics = append(topics, e.Topic)
	}
	slices.Sort(topics)
	return hint.ForTopics("up --yes-delete-data", slices.Compact(topics))
}
