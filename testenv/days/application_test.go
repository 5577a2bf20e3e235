package days

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// application is a second stack of the Pulumi program. It manages topics as a Kafka client, and uses the same names as the first.
type application struct {
	declared declaration
	owned    *ownership
}

// inApplication selects that stack.
const inApplication = " --stack application"

func (s step) ofApplication() bool { return strings.Contains(s.line, inApplication) }

// actAsApplication declares, imports or removes a topic, changes its deleteData, or destroys the stack.
func (d *day) actAsApplication() {
	name, topics := pick(d, topicNames), d.application.declared.topics
	t, declared := topics[name]
	_, exists := d.facts.topic(name)
	verb := "up"
	switch {
	case len(topics) > 0 && d.chance(20):
		clear(topics)
		verb = "destroy"
	case !declared && exists && d.application.owned.topics[name].only(claim{}) && d.chance(35):
		d.importTopic(name)
		fallthrough
	case !declared:
		t = d.newTopic()
		t.deleteData = d.chance(70)
		topics[name] = t
	case d.chance(50):
		delete(topics, name)
	default:
		t.deleteData = !t.deleteData
		topics[name] = t
	}
	if r := d.updateApplication(verb); d.chance(50) {
		d.deleteKept(r, name)
	}
}

func (d *day) importTopic(name string) {
	line := fmt.Sprintf("pulumi import weir:index:Topic %s %[1]s --protect=false --yes --skip-preview", name)
	if d.perform(step{line: line + inApplication, routine: true}).code == 0 {
		clear(d.application.owned.topics[name])
	}
	d.application.owned.topics[name][claim{stored: true}] = true
}

// updateApplication declares the existing topics with their current settings. Otherwise, the two stacks would spend the day
// reverting each other's changes.
func (d *day) updateApplication(verb string) result {
	topics, inputs, routine := d.application.declared.topics, map[string]any{}, true
	for name, t := range topics {
		if found, exists := d.facts.topic(name); exists {
			t.partitions, t.replicas, t.config = found.partitions, max(1, found.replicas), found.config
			routine = routine && found.replicas > 0
		}
		topics[name] = t
		inputs[name] = map[string]any{"name": name, "partitions": t.partitions, "replicationFactor": t.replicas, "config": t.config, "deleteData": t.deleteData}
	}
	text, _ := json.Marshal(inputs) // these types always encode
	d.must(fmt.Sprintf("echo '%s' >topics.json", text))
	return d.perform(step{line: "pulumi " + verb + " --yes --skip-preview" + inApplication, routine: routine, effect: func(f facts) {
		for name, t := range topics {
			f.setTopic(name, t)
		}
	}})
}

// deletionIn returns the arguments of the ops command in the warning that a topic is kept, or "".
func deletionIn(output, name string) string {
	found := regexp.MustCompile("topic "+name+" is kept.*?\n?.*?ops (topic delete [^`\n]*"+name+"[^`\n]*)").FindAllStringSubmatch(output, -1)
	if found == nil {
		return ""
	}
	return found[len(found)-1][1] // the progress lines before the diagnostics can be truncated
}

// deleteKept runs the command that deletes a kept topic, if an update has printed one.
func (d *day) deleteKept(r result, name string) {
	if _, exists := d.facts.topic(name); exists && deletionIn(r.output, name) != "" {
		d.perform(step{line: "bin/ops " + deletionIn(r.output, name) + " --yes", routine: true, effect: func(f facts) { f.deleteTopic(name) }})
	}
}
