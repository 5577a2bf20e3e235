package departure

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/message/hint"
)

// Refusal adds the next step to a refusal. If the update has already created the new machine, the next
// successful update deletes the old one, whatever the program declares by then.
func Refusal(err error, next string) error {
	return hint.Wrap(err, "%s; if this update has already created a new machine, read docs/pulumi-cluster.md#after-a-refusal before the next one", next)
}

func errReplacedTogether(names []string) error {
	return Refusal(fmt.Errorf("cannot replace machines %s together: a new machine starts with an empty disk, and these may hold every replica of some data", strings.Join(names, ", ")),
		"replace one machine per update, or set instanceId if only the addresses change")
}

// CheckOneAtATime refuses to replace a machine in place while another is being replaced, even by an unfinished update,
// because the gates let a server stop only while all others are running. If none is replaced in place, the component's
// guard decides, because it can tell which of the old machines are already down.
func (l List) CheckOneAtATime() error {
	var names, successors []string
	inPlace := false
	for _, d := range l {
		if d.successor == "" || d.Confirmed {
			continue
		}
		if inPlace = inPlace || d.InPlace; !slices.Contains(successors, d.successor) {
			names, successors = append(names, d.Machine), append(successors, d.successor)
		}
	}
	if inPlace && len(names) > 1 {
		return errReplacedTogether(names)
	}
	return nil
}

// CheckData returns an error unless the data of the replaced machines can be rebuilt from the others, or all of them are
// confirmed. data lists the services that keep data on each machine of the cluster.
func CheckData(replaced []string, data map[string][]string, confirmed []string) error {
	if !slices.ContainsFunc(replaced, func(name string) bool { return !slices.Contains(confirmed, name) }) {
		return nil
	}
	if len(replaced) > 1 {
		return errReplacedTogether(replaced)
	}
	others := maps.Clone(data)
	delete(others, replaced[0])
	elsewhere := slices.Concat(slices.Collect(maps.Values(others))...)
	for _, service := range data[replaced[0]] {
		if !slices.Contains(elsewhere, service) {
			return Refusal(fmt.Errorf("cannot replace machine %s: it is the only machine with the data of %s", replaced[0], service),
				"keep the machine, or move its data volume to the new one")
		}
	}
	return nil
}
