package preflight

import (
	"fmt"
	"strconv"

	"weir/provision/machine"
)

// checkMemory compares heap sizes with the available memory. Containers share the memory of their host, so
// their heaps are added up.
func checkMemory(seen []observation, r *Result) {
	var together int64
	for _, s := range seen {
		if s.Made {
			together += s.heap()
		}
	}
	for _, s := range reachable(seen) {
		heap, whose := s.heap(), "its heaps"
		if s.Made {
			heap, whose = together, "the heaps of all containers together"
		}
		checkHeap(s, heap, whose, r)
		checkSwap(s, r)
	}
}

// checkHeap recommends leaving half of the memory to the page cache, from which Kafka serves recent records to
// consumers. See "Don't fear the filesystem!" in the Kafka documentation.
func checkHeap(s observation, heap int64, whose string, r *Result) {
	found := fmt.Sprintf("%s take %s of %s", whose, machine.Size(heap), machine.Size(s.probe.memory))
	switch {
	case s.probe.memory == 0:
	case heap > s.probe.memory:
		r.refuse(s, found, "less than it has", "give it more memory, or lower zookeeper.heap and kafka.heap, which all machines share")
	case heap > s.probe.memory/2:
		r.advise(s, found, "half at most, as the rest is the page cache that Kafka reads from", "give it more memory, or lower kafka.heap, which all brokers share")
	case heap == 0:
		r.note(s, "%s, heaps are sized from it", machine.Size(s.probe.memory))
	default:
		r.note(s, "%s", found)
	}
}

// maxSwappiness is roughly the highest vm.swappiness at which the kernel swaps only to avoid running out of
// memory. The kernel's default is 60.
const maxSwappiness = 10

// checkSwap checks the declared vm.swappiness, and assumes the kernel's default if weir does not set it. It
// skips containers, which use the host's setting.
func checkSwap(s observation, r *Result) {
	if s.probe.swap == 0 || s.observed.Facts.Container {
		return
	}
	value := "60"
	for _, c := range s.combinedState().Sysctls {
		if c.Key == "vm.swappiness" {
			value = c.Value
		}
	}
	swap := machine.Size(s.probe.swap)
	if n, err := strconv.Atoi(value); err == nil && n > maxSwappiness {
		r.advise(s, fmt.Sprintf("it has %s of swap, and vm.swappiness is not set to less than %d", swap, maxSwappiness),
			"that brokers and members are not swapped out", "swapoff -a on this machine, or leave os.swappiness, which all machines share, at its default")
		return
	}
	r.note(s, "%s of swap, vm.swappiness %s", swap, value)
}

// checkJava accepts an existing runtime if it is new enough. A missing runtime must be installable, or has to
// be installed manually.
func checkJava(s observation, r *Result) {
	need := s.maxRequired(func(q machine.Requirements) int { return q.Java })
	release := machine.Java{Version: s.probe.javaVersion}.Release()
	switch {
	case need == 0 && len(s.installs) == 0:
	case s.probe.java != "" && release > 0 && release < need:
		r.refuse(s, fmt.Sprintf("%s is Java %s", s.probe.java, s.probe.javaVersion), fmt.Sprintf("Java %d or newer", need),
			machine.NewerJava)
	case s.probe.java != "":
		r.note(s, "Java %s at %s", or(s.probe.javaVersion, "of an unknown version"), s.probe.java)
	case len(s.missing) > 0:
		for _, reason := range s.missing {
			r.refuse(s, reason.Found, reason.Expected, reason.Next)
		}
	case len(s.installs) > 0:
		r.note(s, "none yet: up installs one with %s", s.observed.Facts.PackageManager)
	default:
		r.refuse(s, "no java is on its PATH", fmt.Sprintf("Java %d or newer", need), "install one, or leave out java: {install: false}")
	}
}
