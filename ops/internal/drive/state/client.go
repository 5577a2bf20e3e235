package state

// ClusterID returns the id of the cluster of a topic or a user that uses the provider's credentials, or "".
func (r Resource) ClusterID() string { return r.stringOutput("clusterId") }

// ClientResources returns the topics and users that the stack manages with the provider's credentials.
func (s State) ClientResources() (all []Resource) {
	for _, r := range s.Resources {
		isTopicOrUser := r.Type == TopicType || r.Type == "weir:index:User"
		if isTopicOrUser && r.ClusterID() != "" && !r.External && !r.Delete {
			all = append(all, r)
		}
	}
	return all
}
