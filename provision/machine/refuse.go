package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"weir/provision/message/phrase"
)

// Refusal is an error that lists the reasons why a machine must not be changed.
type Refusal struct {
	Machine string
	Reasons []Reason
}

// Reason is one failed precondition for changing a machine.
type Reason struct {
	// Check is the name of the failed check, one of the Check constants.
	Check string
	// Found, Expected and Next describe the actual state, the required state and the suggested fix.
	Found, Expected, Next string
}

// Names of the checks.
const (
	CheckSystemd      = "systemd"
	CheckCluster      = "cluster"
	CheckName         = "name"
	CheckArchitecture = "architecture"
	CheckJava         = "java"
	CheckPorts        = "ports"
	CheckServers      = "servers"
	CheckMounts       = "mounts"
	CheckSpace        = "space"
	CheckReach        = "reach"
	CheckFixed        = "fixed"
	CheckFiles        = "files"
)

// String formats the reason as a sentence.
func (r Reason) String() string {
	return fmt.Sprintf("%s (expected %s); %s", r.Found, r.Expected, r.Next)
}

func (r *Refusal) Error() string {
	reasons := make([]string, len(r.Reasons))
	for i, reason := range r.Reasons {
		reasons[i] = reason.String()
	}
	return fmt.Sprintf("machine %s: no changes were made: %s", r.Machine, strings.Join(reasons, "; "))
}

// Refuse checks the requirements of want against the observed machine. It returns a *Refusal if any are not
// met, and nil otherwise.
func Refuse(name string, want State, is Observed) error {
	r := &Refusal{Machine: name}
	reject := func(check, expected, next, found string, args ...any) {
		r.Reasons = append(r.Reasons, Reason{Check: check, Expected: expected, Next: next, Found: fmt.Sprintf(found, args...)})
	}
	if !is.Facts.Systemd {
		reject(CheckSystemd, "systemd as the init system", "use a machine that boots with systemd, because weir runs its services as systemd units",
			"systemd is not running")
	}
	for _, component := range slices.Sorted(maps.Keys(is.Manifests)) {
		if m := is.Manifests[component]; m.Cluster != want.Cluster {
			reject(CheckCluster, fmt.Sprintf("an unused machine or a member of cluster %q", want.Cluster), "check the address, or remove the machine from that cluster first",
				"the machine belongs to cluster %q, according to %s", m.Cluster, ManifestPath(component))
			break
		}
	}
	for _, component := range slices.Sorted(maps.Keys(is.Damaged)) {
		if c := is.Damaged[component].Cluster; c != "" && c != want.Cluster {
			reject(CheckCluster, fmt.Sprintf("an unused machine or a member of cluster %q", want.Cluster), "remove the machine from that cluster first, or delete the manifest if it is wrong",
				"the machine belongs to cluster %[2]q, according to %[1]s", ManifestPath(component), c)
		}
	}
	if a := want.Requires.Architecture; a != "" && a != is.Facts.Architecture {
		reject(CheckArchitecture, a, "set the machine's architecture to "+is.Facts.Architecture+" in the stack file", "the CPU architecture is %s", is.Facts.Architecture)
	}
	if need := want.Requires.Java; is.Java.Release() > 0 && is.Java.Release() < need {
		reject(CheckJava, fmt.Sprintf("Java %d or newer", need), NewerJava, "%s is Java %s", is.Java.Path, is.Java.Version)
	}
	for _, v := range want.Services {
		frees := is.refuseTakeover(v, reject)
		ports := slices.Concat(v.Ports, want.Requires.Ports[v.Unit])
		for i, port := range ports {
			if holder, taken := is.PortHolders[port]; taken && !frees(port) && slices.Index(ports, port) == i {
				described, next := is.holderOf(v, port, holder), "stop that process or move it to another port"
				if described != holder {
					next = "to adopt that server, declare its current roles and data directories; otherwise, " + next
				}
				reject(CheckPorts, "a free port", next,
					"port %d, required by %s, is in use by %s", port, v.Unit, described)
			}
		}
	}
	for _, d := range is.Mounts {
		if d.Misplaced() {
			reject(CheckMounts, d.Expected(), d.Hint(name), "%s", d.Problem())
		}
	}
	for _, s := range want.Requires.Space {
		if _, misplaced := is.Misplaced(s.Path); misplaced {
			continue // the free space was measured on the wrong disk
		}
		if free, ok := is.Free[s.Path]; ok && free < s.Bytes && !alreadyInstalled(want, is, s.Path) {
			reject(CheckSpace, "at least "+phrase.Bytes(s.Bytes), "free up space or mount a larger disk", "%s has only %s free", s.Path, phrase.Bytes(free))
		}
	}
	for _, path := range want.Requires.Files {
		if slices.Contains(is.MissingFiles, path) {
			reject(CheckFiles, "an existing, non-empty file", "copy the file to the machine, or correct the path in the stack file", "%s is missing or empty", path)
		}
	}
	if len(r.Reasons) == 0 {
		return nil
	}
	return r
}

// Missing returns the Reason for a package that cannot be installed. why comes from Installable.
func Missing(p Package, why string) Reason {
	first, _, _ := strings.Cut(why, "\n")
	return Reason{
		Check: CheckJava, Found: "cannot install " + p.Name + ": " + first,
		Expected: "the package to be installed or available", Next: p.Advice(),
	}
}

// UnreachableReason returns the Reason for addresses that the machine cannot reach.
func UnreachableReason(addresses []string) Reason {
	return Reason{
		Check: CheckReach, Found: "no response from " + strings.Join(addresses, ", "),
		Expected: "the connection to be accepted or refused",
		Next:     "check the firewall rules and routes between the machines, then retry",
	}
}

// alreadyInstalled reports whether the data directory or the releases that need space at path already exist.
// Free space is required only initially, because they then consume it.
func alreadyInstalled(want State, is Observed, path string) bool {
	if path == ReleaseDir {
		return !slices.ContainsFunc(want.Releases, func(r Release) bool { return is.Releases[r.Dir()].Digest == "" })
	}
	_, ok := is.Directories[path]
	return ok && slices.ContainsFunc(want.Directories, func(d Directory) bool { return d.Path == path && d.Data })
}
