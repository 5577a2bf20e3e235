// Package console consumes and produces a topic's records on a terminal or in a pipe.
//
// A record counts as written only once all in-sync replicas have acknowledged it. A consumer that is asked to
// read a number of records, or to the end, returns an error if it falls short. The text format is meant for
// humans and simple pipes. The JSON format preserves the entire record, and the producer accepts the consumer's
// output.
package console
