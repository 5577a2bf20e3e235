// Package security groups the packages for a Kafka cluster's certificates and users. Package certificate issues
// certificates, and pki decides which ones a cluster has after a change. Packages servedcert and raftcert track the ones
// that running nodes have loaded. Package users applies the ACLs, quotas and passwords that package access plans.
//
// This package is not part of weir's public API.
package security
