package preflight

import (
	"fmt"
	"slices"
	"strconv"

	"weir/provision/machine"
	"weir/provision/message/phrase"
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
		heap, whose := s.heap(), "JVM heaps"
		if s.Made {
			heap, whose = together, "the combined JVM heaps of all containers"
		}
		checkHeap(s, heap, whose, r)
		checkSwap(s, r)
	}
}

// checkHeap recommends leaving half of the memory to the page cache, from which Kafka serves recent records to
// consumers. See "Don't fear the filesystem!" in the Kafka documentation.
func checkHeap(s observation, heap int64, whose string, r *Result) {
	found := fmt.Sprintf("%s use %s of %s memory", whose, phrase.Bytes(heap), phrase.Bytes(s.probe.memory))
	switch {
	case s.probe.memory == 0:
	case heap > s.probe.memory:
		r.refuse(s, found, "heaps that fit in memory", "add memory, or lower zookeeper.heap and kafka.heap (these apply to all machines)")
	case heap > s.probe.memory/2:
		r.advise(s, found, "at most half of the memory, leaving the rest for the page cache", "add memory, or lower kafka.heap (this applies to all brokers)")
	case heap == 0:
		r.note(s, "%s memory; heaps are sized automatically", phrase.Bytes(s.probe.memory))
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
	swap := phrase.Bytes(s.probe.swap)
	if n, err := strconv.Atoi(value); err == nil && n > maxSwappiness {
		r.advise(s, fmt.Sprintf("%s of swap is enabled and vm.swappiness is not set to %d or lower", swap, maxSwappiness),
			"no swapping of Kafka or ZooKeeper processes", "run swapoff -a on the machine, or use the default os.swappiness (this applies to all machines)")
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
		r.note(s, "Java %s at %s", or(s.probe.javaVersion, "(unknown version)"), s.probe.java)
		checksStarts := slices.ContainsFunc(s.States, func(st machine.State) bool { return st.Requires.StartCheck })
		if checksStarts && s.probe.noCompiler {
			r.advise(s, s.probe.java+" has no module jdk.compiler, so the broker would start unchecked after a crash",
				"a Java runtime that can run the start check (docs/power-failures.md)",
				"install a Java runtime that has the module jdk.compiler, such as the one of the distribution")
		}
	case len(s.missing) > 0:
		for _, reason := range s.missing {
			r.refuse(s, reason.Found, reason.Expected, reason.Next)
		}
	case len(s.installs) > 0:
		r.note(s, "not installed yet; `ops up` will install it with %s", s.observed.Facts.PackageManager)
	default:
		r.refuse(s, "java was not found on the PATH", fmt.Sprintf("Java %d or newer", need), "install Java, or remove java: {install: false} from the stack file")
	}
}
