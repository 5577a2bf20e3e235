package state

import "encoding/json"

// TopicType is the type of a topic's resource, and TopicIDOutput is the output with the id that Kafka has assigned.
const (
	TopicType     = "weir:index:Topic"
	TopicIDOutput = "topicId"
)

// TopicIDs returns each topic's recorded id or "", by URN.
func (s State) TopicIDs() map[string]string {
	ids := map[string]string{}
	for _, r := range s.Resources {
		if r.Type == TopicType {
			ids[r.URN] = r.stringOutput(TopicIDOutput)
		}
	}
	return ids
}

// IdentifiedTopics returns the names of a cluster's topics whose ids are recorded, by URN. selected is that cluster's part of the state.
// A topic that uses the provider's credentials can be in any cluster, and is matched by clusterID instead.
func (s State) IdentifiedTopics(selected State, clusterID string) map[string]string {
	inCluster, names := map[string]bool{}, map[string]string{}
	for _, r := range selected.Resources {
		inCluster[r.URN] = true
	}
	for _, r := range s.Resources {
		if r.Type != TopicType || r.Outputs[TopicIDOutput] == nil {
			continue
		}
		if id := r.stringOutput("clusterId"); id == "" && inCluster[r.URN] || id != "" && id == clusterID {
			names[r.URN] = r.stringOutput("name")
		}
	}
	return names
}

func (r Resource) stringOutput(name string) (value string) {
	_ = json.Unmarshal(r.Outputs[name], &value) // it may be absent or encrypted
	return value
}

// SetTopicIDs replaces the ids of topics in a deployment, given by URN. It reports whether it found any of them.
func SetTopicIDs(d Object, ids map[string]string) (found bool) {
	resources, _ := d["resources"].([]any)
	for _, item := range resources {
		r, _ := item.(Object)
		urn, _ := r["urn"].(string)
		if outputs, _ := r["outputs"].(Object); outputs != nil && ids[urn] != "" {
			outputs[TopicIDOutput], found = ids[urn], true
		}
	}
	return found
}
