//go:build !soak

package e2e

const thorough = false

// victims is the number of brokers that the producer fault test kills.
const victims = 1
