package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Object is a part of a state, of which most is only passed on.
type Object = map[string]any

// EndPending ends the operations that a killed run left as pending, of which the engine would warn at every later run.
// The provider's creations adopt what they find, so it is right to repeat them, which the engine cannot know. Those on
// components end as changes that failed half-way: part of the change is on machines, and would be forgotten
// once the component is taken out of the stack file. The others are done again, or a look finds
// their result. Those of other providers stay, for Pulumi's own advice. It reports whether there were any of weir's.
func EndPending(d Object) bool {
	operations, _ := d["pending_operations"].([]any)
	if len(operations) == 0 {
		return false // that run has ended meanwhile
	}
	resources, _ := d["resources"].([]any)
	var others []any
	for _, operation := range operations {
		op, _ := operation.(Object)
		desired, _ := op["resource"].(Object)
		provider, _, _ := strings.Cut(fmt.Sprint(desired["type"]), ":")
		switch {
		case slices.Contains(components, desired["type"]):
			resources = recordPartialFailure(resources, op["type"], desired)
		case provider != "weir" && provider != "pulumi":
			others = append(others, operation)
		}
	}
	if len(others) == len(operations) {
		return false
	}
	delete(d, "pending_operations")
	if len(others) > 0 {
		d["pending_operations"] = others
	}
	if len(resources) > 0 {
		d["resources"] = resources
	}
	return true
}

// components are the resources whose state says what was before a change that failed.
var components = []any{"weir:index:Host", "weir:index:ZooKeeper", "weir:index:Kafka", "weir:index:Hdfs", "weir:index:Job"}

// halfway puts into the resources what the provider answers of a change that failed
// half way, which a killed one could not.
func recordPartialFailure(resources []any, operation any, desired Object) []any {
	i := slices.IndexFunc(resources, func(r any) bool { o, _ := r.(Object); return o["urn"] == desired["urn"] })
	inputs, _ := desired["inputs"].(Object)
	now := maps.Clone(inputs)
	if now == nil {
		return resources
	}
	now["unfinished"] = "the run was killed"
	switch {
	case operation == "creating" && i < 0:
		urn, _ := desired["urn"].(string)
		created := maps.Clone(desired)
		maps.Copy(now, placeholderOutputs[desired["type"]])
		delete(now, "deleteData") // no up has applied it
		created["id"], created["outputs"] = urn[strings.LastIndex(urn, "::")+len("::"):], now
		return append(resources, created)
	case operation == "updating" && i >= 0:
		r := resources[i].(Object)
		was, _ := r["outputs"].(Object)
		for computed := range placeholderOutputs[desired["type"]] {
			now[computed] = was[computed]
		}
		if lost, ok := was["lost"]; ok { // else nobody would know of them once they boot
			now["lost"] = lost
		}
		earlier, _ := was["before"].([]any)
		was = maps.Clone(was)
		maps.DeleteFunc(was, func(key string, _ any) bool { return slices.Contains(observedKeys, key) })
		now["before"] = append([]any{was}, earlier...)
		r["outputs"] = now
	}
	return resources
}

// none are outputs that a component always has, and which the next change works out.
var placeholderOutputs = map[any]Object{
	"weir:index:Kafka": {"bootstrap": []any{}}, "weir:index:ZooKeeper": {"connect": []any{}}, "weir:index:Job": {"unit": ""},
	"weir:index:Hdfs": {"uri": ""},
}

// seen names the outputs that are not declared.
var observedKeys = []string{"machines", "drift", "unfinished", "before", "waiting", "lost"}
