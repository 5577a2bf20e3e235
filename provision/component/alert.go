package component

import "time"

// Alert defines a Prometheus alerting rule.
type Alert struct {
	Name string
	// Part is the name of the optional component that the alert is about. It is empty for Kafka alerts.
	Part string
	// When is the PromQL condition, and For is how long it must hold.
	When string
	For  time.Duration
	// Severity is Critical or Warning.
	Severity string
	// Means describes the problem, and Next is the command to run. Both are Prometheus templates.
	Means, Next string
}

// Alert severities. Critical needs action now, and Warning needs action soon.
const (
	Critical = "critical"
	Warning  = "warning"
)
