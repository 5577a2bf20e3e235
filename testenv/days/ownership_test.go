package days

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// A claim is the record of a topic in a stack's state. The zero value is a topic that the state does not have.
type claim struct{ stored, adopted, deleteData bool }

// claims is the set of the records that a state may have for one topic. There are several after an update that did not
// finish, for example. A check applies only if it holds for all of them.
type claims map[claim]bool

func (c claims) only(one claim) bool { return len(c) == 1 && c[one] }

// ownership models a stack's state. A stack deletes only the topics that it has created or imported, or whose deleteData
// it has changed from false to true.
type ownership struct {
	topics map[string]claims
	// resource is the name of the Cluster resource in the last complete update.
	resource string
}

func newOwnership(resource string) *ownership {
	o := &ownership{map[string]claims{}, resource}
	for _, name := range topicNames {
		o.topics[name] = claims{{}: true}
	}
	return o
}

// stackUpdate is a step that applies a declaration to a stack.
type stackUpdate struct {
	state    *ownership
	declared declaration
	// complete is false if the step may have skipped any resource.
	complete bool
	// mayAdopt is true if a resource may have been created again without its old state, or dropped with the brokers' resource.
	mayAdopt bool
	// deletesAdopted is true for --yes-delete-data.
	deletesAdopted bool
}

// updateIn returns nil if a step updates no stack.
func (d *day) updateIn(s step, r result) *stackUpdate {
	command, has := commandOf(s.line), func(text string) bool { return strings.Contains(s.line, text) }
	if !slices.Contains([]string{"ops up", "ops repair", "pulumi up", "pulumi destroy"}, command) {
		return nil
	}
	u := &stackUpdate{state: d.owned, declared: d.declared, deletesAdopted: has("--yes-delete-data")}
	if s.ofApplication() {
		u.state, u.declared = d.application.owned, d.application.declared
	}
	u.complete = r.code == 0 && command != "ops repair" && !has("--target") && !has("--signal")
	renames := u.declared.resource != u.state.resource
	u.mayAdopt = renames && has("--refresh=false") || !u.complete && (renames || has("--replace"))
	return u
}

func (u *stackUpdate) deletes(c claim) bool { return c.deleteData && (!c.adopted || u.deletesAdopted) }

// deletions returns the topics that the update deletes if it completes, and the topics that it may delete. u can be nil.
func (u *stackUpdate) deletions() (certain, possible []string) {
	if u == nil {
		return nil, nil
	}
	for _, name := range topicNames {
		all := slices.Collect(maps.Keys(u.state.topics[name]))
		if _, declared := u.declared.topics[name]; declared || !slices.ContainsFunc(all, u.deletes) {
			continue
		}
		if possible = append(possible, name); len(slices.DeleteFunc(all, u.deletes)) == 0 {
			certain = append(certain, name)
		}
	}
	return certain, possible
}

// apply changes the claims to a topic, which existed before the update or did not.
func (u *stackUpdate) apply(name string, existed bool) {
	t, declared := u.declared.topics[name]
	next := claims{}
	for c := range u.state.topics[name] {
		if !u.complete {
			next[c] = true
		}
		switch {
		case !declared && !u.complete && !u.mayAdopt && u.deletes(c): // it stays in the state as long as the topic exists
		case !declared:
			next[claim{}] = true
		case !c.stored:
			next[claim{true, existed, t.deleteData}] = true
		default:
			next[claim{true, c.adopted && (c.deleteData || !t.deleteData), t.deleteData}] = true
		}
		if declared && u.mayAdopt {
			next[claim{true, true, t.deleteData}] = true
		}
	}
	u.state.topics[name] = next
}

// noteMissing allows for any refresh to drop a topic that does not exist. If the state keeps it, the next topic with that name
// has another id, and is adopted unless this stack creates it.
func (o *ownership) noteMissing(f facts) {
	for name, all := range o.topics {
		if _, exists := f.topic(name); !exists {
			for c := range maps.Clone(all) {
				delete(all, c)
				all[claim{c.stored, c.stored, c.deleteData}] = true
			}
			all[claim{}] = true
		}
	}
}

// checkOwnership checks the warnings about adopted topics, and updates the claims. u can be nil.
func (d *day) checkOwnership(u *stackUpdate, r result, before facts) {
	defer d.owned.noteMissing(d.facts)
	defer d.application.owned.noteMissing(d.facts)
	if u == nil {
		return
	}
	for _, name := range topicNames {
		_, existed := before.topic(name)
		if existed && u.complete && d.usesPulumi() {
			d.checkAdoptionWarnings(u, name, r)
		}
		u.apply(name, existed)
	}
	if u.complete {
		u.state.resource = u.declared.resource
	}
}

func (d *day) checkAdoptionWarnings(u *stackUpdate, name string, r result) {
	_, declared := u.declared.topics[name]
	_, adoption, _ := strings.Cut(r.output, "topic "+name+" already exists")
	switch all := u.state.topics[name]; {
	case declared && all.only(claim{}) && !strings.Contains(adoption, "to own it"):
		d.fault(r, "got no warning that topic %s already exists, want one that says how to own it", name)
	case !declared && all.only(claim{true, true, true}) && deletionIn(r.output, name) == "":
		d.fault(r, "got no warning that the adopted topic %s is kept, want one with a command that deletes it", name)
	}
}

func TestOwnership_PredictsDeletions(t *testing.T) {
	// Each word is an update that declares the topic. It ends in ! if it sets deleteData, and starts with ? if it fails.
	for history, want := range map[string]string{
		"new!":                   "deleted",
		"new":                    "kept",
		"new! exists":            "kept",
		"exists! exists!":        "kept",
		"exists exists!":         "deleted",
		"exists! exists exists!": "deleted",
		"?exists! exists!":       "kept",
		"?new! exists!":          "either",
		"new! ?exists!":          "deleted",
		"new! recreated!":        "kept",
		"exists! new!":           "either",
	} {
		state := newOwnership("")
		for word := range strings.FieldsSeq(history) {
			existed := !strings.Contains(word, "new")
			if !strings.Contains(word, "exists") {
				state.noteMissing(facts{})
			}
			u := stackUpdate{state: state, complete: word[0] != '?'}
			u.declared.topics = map[string]topic{"orders": {deleteData: strings.HasSuffix(word, "!")}}
			u.apply("orders", existed)
		}
		certain, possible := (&stackUpdate{state: state}).deletions()
		if got := []string{"kept", "either", "deleted"}[len(certain)+len(possible)]; got != want {
			t.Errorf("%s: got %s, want %s", history, got, want)
		}
	}
}
