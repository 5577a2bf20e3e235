package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/component/catalog"
)

// Object is a JSON object in a state. Most of its content is passed through unchanged.
type Object = map[string]any

// SetOutput sets a stack output in a deployment, or deletes it if value is nil. It returns false if there is no stack resource.
func SetOutput(d Object, name string, value any) bool {
	resources, _ := d["resources"].([]any)
	for _, r := range resources {
		if root, _ := r.(Object); root["type"] == StackType {
			outputs, _ := root["outputs"].(Object)
			if outputs == nil {
				outputs = Object{}
			}
			if outputs[name] = value; value == nil {
				delete(outputs, name)
			}
			root["outputs"] = outputs
			return true
		}
	}
	return false
}

// EndPending resolves the pending operations left by a killed run, which the engine would otherwise warn about
// on every later run. It reports whether any belonged to weir.
//
// Retrying a creation is safe because the provider adopts existing objects, but the engine cannot know that.
// Operations on components are recorded as partial failures: some machines have already changed, and would be
// forgotten if the component were later removed from the stack file. Other weir operations are dropped, to be
// retried or picked up by a refresh. Operations of other providers are kept, so that Pulumi can advise on them.
func EndPending(d Object) bool {
	operations, _ := d["pending_operations"].([]any)
	if len(operations) == 0 {
		return false // the run has finished in the meantime
	}
	resources, _ := d["resources"].([]any)
	var others []any
	for _, operation := range operations {
		op, _ := operation.(Object)
		desired, _ := op["resource"].(Object)
		provider, _, _ := strings.Cut(fmt.Sprint(desired["type"]), ":")
		switch kind, _ := catalog.Resource(fmt.Sprint(desired["type"])); {
		case kind.Resumable:
			resources = recordPartialFailure(resources, op["type"], desired, kind.Outputs)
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

// recordPartialFailure updates resources with the state that the provider would have returned for a partially
// failed change, had it not been killed. placeholders holds empty values for the required outputs; the next
// update computes the real ones.
func recordPartialFailure(resources []any, operation any, desired, placeholders Object) []any {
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
		maps.Copy(now, placeholders)
		delete(now, "deleteData") // no update has applied it yet
		created["id"], created["outputs"] = urn[strings.LastIndex(urn, "::")+len("::"):], now
		return append(resources, created)
	case operation == "updating" && i >= 0:
		r := resources[i].(Object)
		was, _ := r["outputs"].(Object)
		for computed := range placeholders {
			now[computed] = was[computed]
		}
		if lost, ok := was["lost"]; ok { // keep tracking lost machines, so that they are cleaned up when they return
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

// observedKeys lists the outputs that are observed rather than declared.
var observedKeys = []string{"machines", "drift", "unfinished", "before", "waiting", "lost"}
