// Package topic inspects a cluster's topics: their partitions, replicas, sizes and configs. It also deletes their oldest records.
//
// It queries all brokers directly and concurrently. If some brokers do not respond, it reports them and still
// returns the results from the others.
package topic
