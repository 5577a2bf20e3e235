// Package status collects the current state of a cluster: machines, services, roles, brokers, topics and jobs.
// It does not evaluate health; package verify does that for ops status, doctor and verify.
//
// Collection is read-only and concurrent, with one script per machine, one query per ZooKeeper member and
// broker, and one metrics scrape per job. Anything that does not respond within seconds is reported with its
// error and does not affect the other results.
package status
