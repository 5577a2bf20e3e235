package simulator

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/up/plan"
	"weir/provision/kafka"
	"weir/provision/machine"
)

// checkPreview compares the plan of a successful update of a settled cluster with its run log.
func (r *run) checkPreview() error {
	if r.previewed == nil || !r.settled {
		return nil
	}
	resources := slices.DeleteFunc(slices.Clone(r.previewed.Resources), func(one plan.Resource) bool { return one.Type == "Host" })
	if slices.ContainsFunc(resources, func(one plan.Resource) bool { return one.Unknown+one.Order.Unknown != "" }) {
		return nil // the plan says that it is incomplete
	}
	planned, ran, steps := map[string][]string{}, map[string][]string{}, 0
	started, optional := map[string]bool{}, map[string]bool{}
	for _, e := range r.logged {
		if e.Step != nil && e.Step.Machine != "" && predictable(e.Step.Step) {
			key := e.Resource + " on " + e.Step.Machine
			// A preview can read the dynamic configs of a broker that has yet to start only if its predecessor is running.
			if s := e.Step.Step; s.Kind == "service" && s.Action == machine.Start && s.Target == kafka.Unit {
				started[key] = true
			} else if started[key] && s.Kind == "setting" && s.Action == machine.Remove {
				optional[key+describe(s)] = true
				continue
			}
			ran[key] = append(ran[key], describe(e.Step.Step))
		}
	}
	for _, one := range resources {
		prefix := one.Type + " " + one.Name + " on "
		for _, m := range one.Machines {
			for _, s := range m.Steps {
				if m.Machine != "" && predictable(s) && !optional[prefix+m.Machine+describe(s)] {
					planned[prefix+m.Machine] = append(planned[prefix+m.Machine], describe(s))
				}
			}
		}
		if steps += max(1, len(one.Order.Steps)); len(one.Order.Steps) == 0 {
			continue
		}
		if err := r.checkHeadlines(one.Order.Steps); err != nil {
			return err
		}
		for _, all := range []map[string][]string{planned, ran} {
			for key := range all {
				if strings.HasPrefix(key, prefix) {
					all[key] = targets(all[key], targets(planned[key], nil))
				}
			}
		}
	}
	for _, key := range slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(planned)), maps.Keys(ran)))) {
		if want, got := planned[key], ran[key]; !slices.Equal(want, got) {
			for len(want) > 0 && len(got) > 0 && want[0] == got[0] {
				want, got = want[1:], got[1:]
			}
			return violation(previewed, "%s: the plan continues with %.300q, and the log with %.300q", key, want[:min(len(want), 1)], got[:min(len(got), 1)])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.interrupted)) {
		if r.interrupted[name] > 2*steps { // a machine can have a broker and a controller
			return violation(previewed, "nodes on %s were interrupted %d times in %d steps", name, r.interrupted[name], steps)
		}
	}
	return nil
}

// predictable reports whether a plan knows of a step. Formatting is decided when a node starts, and a release that ZooKeeper
// and the brokers share is removed by whichever leaves it last.
func predictable(s machine.Step) bool {
	return s.Kind != "metadata" && (s.Kind != "release" || s.Action != machine.Remove)
}

// keyDigest matches the part of a key store's name that depends on its key, which each operation generates again.
var keyDigest = regexp.MustCompile(`-[0-9a-f]{8}\.(pem|key)`)

// describe returns a step's object on the first line, followed by what happens to it.
func describe(s machine.Step) string {
	text := s.Kind + " " + s.Target + "\n" + string(s.Action) + " " + s.Detail + "\n" + s.Diff
	if s.Kind == "manifest" || strings.HasSuffix(s.Target, ".pem") { // they depend on the keys too
		text = s.Kind + " " + s.Target
	}
	return keyDigest.ReplaceAllString(text, "-*.$1")
}

// targets returns the sorted objects of steps, and only those in among unless that is nil. The plan of a change with several
// steps shows its net effect, so it determines only which objects have to change. A step that only restarts a service does not mark it first.
func targets(steps, among []string) (objects []string) {
	objects = []string{}
	for _, s := range steps {
		if object, _, _ := strings.Cut(s, "\n"); !strings.HasPrefix(object, "mark ") && (among == nil || slices.Contains(among, object)) {
			objects = append(objects, object)
		}
	}
	slices.Sort(objects)
	return slices.Compact(objects)
}

// checkHeadlines requires that the steps of a change were logged in the planned order. The last is not always logged as one.
func (r *run) checkHeadlines(steps []string) error {
	var lines []string
	for _, e := range r.logged {
		if e.Gate != nil {
			lines = append(lines, withoutNodes(string(e.Gate.Gate)))
		}
	}
	for _, step := range steps[:len(steps)-1] {
		i := slices.Index(lines, withoutNodes(step))
		if i < 0 && !conditional(step) && !r.degraded {
			return violation(previewed, "the step %q did not run", step)
		}
		lines = lines[max(i, 0):]
	}
	return nil
}

// nodeList matches the machines or node IDs of a step. An earlier step may already have dealt with some of them.
var nodeList = regexp.MustCompile(`m?[0-9]+(, m?[0-9]+)*`)

func withoutNodes(text string) string { return nodeList.ReplaceAllString(text, "") }

// conditional reports whether a step is skipped if it has nothing to do by then.
func conditional(step string) bool {
	return strings.HasPrefix(step, "wait for") || strings.HasPrefix(step, "delete ") || strings.Contains(step, ", unless ")
}
