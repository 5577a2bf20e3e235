package kafka

import "slices"

// AdmitsAnonymous reports whether the declared cluster has a listener on which a client need not authenticate. That
// includes the controllers' listener, which accepts changes of the metadata. It ignores the temporary listeners of a
// cluster that is being secured.
func (s Spec) AdmitsAnonymous() bool {
	if s.Security != nil {
		return false
	}
	if !s.OwnListeners() {
		return true
	}
	all := s.WithDefaults().Endpoints()
	for _, n := range s.Nodes() {
		var served Endpoints
		if n.IsBroker() {
			served = append(served, all.Of(OnBrokers)...)
		}
		if n.IsController() {
			served = append(served, all.Of(ForControllers)...)
		}
		if slices.ContainsFunc(served, func(e Endpoint) bool { return !e.Authenticates(n.Config) }) {
			return true
		}
	}
	return false
}
