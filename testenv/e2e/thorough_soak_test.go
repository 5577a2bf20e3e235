//go:build soak

package e2e

// thorough makes tests interrupt a run at every point instead of a sample, and enables slow cases.
const thorough = true

// victims is the number of brokers that the producer fault test kills.
const victims = 2
