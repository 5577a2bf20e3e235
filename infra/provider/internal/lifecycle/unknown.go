package lifecycle

// UnknownPlan replaces the plan of a resource whose inputs are not all known.
const UnknownPlan = "the plan for this resource depends on other resources that do not exist yet"

// hasUnknowns reports whether Check could not compute the desired state because an input depends on resources
// that do not exist yet. A preview cannot plan anything in that case.
func hasUnknowns(c Component) bool {
	s := c.Software()
	return *c.shown() == nil || s != nil && *s.Digest == nil
}
