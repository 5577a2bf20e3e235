package kafka

import (
	"math"

	"weir/provision/problem"
)

// OpenFiles is the minimum file descriptor limit that the Kafka documentation recommends.
const OpenFiles = 100_000

// maxOpenFiles is the kernel's bound for fs.nr_open, rounded up.
const maxOpenFiles = math.MaxInt32

// brokerOpenFiles returns the open file limit of a broker's unit.
func (s Spec) brokerOpenFiles() int { return max(s.OpenFiles, OpenFiles) }

// KeepOpenFiles raises the spec's limit to the one that a broker already has. It leaves the default unset.
func (s *Spec) KeepOpenFiles(limit int) {
	if limit > s.brokerOpenFiles() {
		s.OpenFiles = min(limit, maxOpenFiles)
	}
}

func validateOpenFiles(s Spec, p *problem.List) {
	if n := s.OpenFiles; n != 0 && (n < OpenFiles || n > maxOpenFiles) {
		p.Add("openFiles", "invalid value %d: must be between %d and %d", n, OpenFiles, maxOpenFiles)
	}
}
