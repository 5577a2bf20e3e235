// Package data groups the packages that inspect and change a Kafka cluster's data: its topics, log directories and
// transactions, the records that a change of settings would delete, and the throttles for copying replicas.
//
// This package is not part of weir's public API.
package data
