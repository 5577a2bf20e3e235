package jvm

import (
	_ "embed"
	"fmt"

	"weir/provision/machine"
	"weir/provision/remote/reply"
)

//go:embed runtime.sh
var runtimeScript string

// RuntimeFunctions defines the shell function next_java, whose output [ParseRuntime] reads. It must follow
// unit.FilesScript.
func RuntimeFunctions() string { return machine.JavaFunction + runtimeScript }

// The states that next_java prints.
const (
	stateFound        = "found"
	stateMissing      = "missing"
	stateInaccessible = "inaccessible"
	stateBroken       = "broken"
)

// Runtime is the Java that the next start of a service will run, which need not be the one that it runs now.
// The zero value stands for a service that is not installed, and has no problem.
type Runtime struct {
	java  machine.Java
	state string
	// fromHome is true if the service's environment has JAVA_HOME.
	fromHome bool
}

// ParseRuntime parses the fields that follow "java" in the output of next_java.
func ParseRuntime(fields []string) Runtime {
	if len(fields) != 4 {
		return Runtime{state: "malformed"}
	}
	java := machine.Java{Path: reply.Clip(fields[2]), Version: reply.Clip(fields[3])}
	return Runtime{java: java, state: fields[0], fromHome: fields[1] == "JAVA_HOME"}
}

// Absent reports whether there is no Java on the service's PATH, which the installation of a package corrects.
func (r Runtime) Absent() bool { return r.state == stateMissing && !r.fromHome }

// Unknown reports whether the service is installed, but [Runtime.Problem] cannot tell whether it would start.
func (r Runtime) Unknown() bool {
	switch r.state {
	case "", stateMissing, stateInaccessible, stateBroken:
		return false
	}
	return r.java.Release() == 0
}

// Program returns the path of the runtime, or "java" if there is none.
func (r Runtime) Program() string {
	if r.java.Path == "" {
		return "java"
	}
	return r.java.Path
}

// Problem completes a sentence about [Runtime.Program] with the reason why a service that requires the given Java
// release would not start. It returns "" if there is no such reason.
func (r Runtime) Problem(minRelease int) string {
	release := r.java.Release()
	switch {
	case r.Absent():
		return "is not on the service's PATH"
	case r.state == stateMissing:
		return "is missing"
	case r.state == stateInaccessible:
		return "is not accessible to the service, which has its own user and cannot see /home, /root or /tmp"
	case r.state == stateBroken:
		return "fails to run"
	case r.state == stateFound && release > 0 && release < minRelease:
		return fmt.Sprintf("is Java %s, but the next start requires Java %d or newer", r.java.Version, minRelease)
	}
	return ""
}

// Remedy returns the next step for a runtime that has a problem.
func (r Runtime) Remedy(minRelease int) string {
	switch {
	case r.fromHome:
		return fmt.Sprintf("point JAVA_HOME in the service's environment to Java %d or newer, or remove it", minRelease)
	case r.Absent():
		return fmt.Sprintf("install Java %d or newer, and link it as /usr/bin/java", minRelease)
	}
	const example = "for example with update-alternatives --config java"
	return fmt.Sprintf("make Java %d or newer the machine's default, %s", minRelease, example)
}
