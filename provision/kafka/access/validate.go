package access

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"weir/provision/problem"
)

// userPattern matches usernames that are also valid as a certificate's CN. It never matches a full subject such
// as CN=broker.
var userPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// reserved lists usernames that could be mistaken for weir's or Kafka's internal principals.
var reserved = []string{"anonymous", "broker", "controller", "weir"}

// jobPrefix is the prefix of the usernames that jobs authenticate as.
const jobPrefix = "job-"

// ValidateName returns an error if a declared username is invalid.
func ValidateName(name string) error {
	switch {
	case !userPattern.MatchString(name):
		return fmt.Errorf("invalid user name %q: must be 1 to 64 letters, digits, '.', '_' or '-'", name)
	case slices.Contains(reserved, strings.ToLower(name)):
		return fmt.Errorf("the user name %s is reserved; choose another name", name)
	case strings.HasPrefix(name, jobPrefix):
		return fmt.Errorf("invalid user name %[1]s: the prefix %[2]s is reserved for jobs", name, jobPrefix)
	}
	return nil
}

// ValidatePrincipal is like [ValidateName] for a cluster that may name its principals in any way. A name with a
// password must not imitate the subject of a certificate or a token.
func ValidatePrincipal(name string, hasPassword bool) error {
	switch {
	case strings.HasPrefix(name, principal):
		return fmt.Errorf("invalid user name %q: omit the prefix %s", name, principal)
	case name == "" || name == "*" || strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("invalid user name %q: must not be empty or *, or contain control characters", name)
	case hasPassword && strings.ContainsAny(name, "=:"):
		return fmt.Errorf("user %q must be passwordless, because its name belongs to a certificate or a token", name)
	case userPattern.MatchString(name):
		return ValidateName(name)
	}
	return nil
}

// Validate returns all problems with a user's declared permissions and quotas. Problem paths follow the stack
// file, such as write[0] or acls[1].topics[0]. networks has the same meaning as in [ValidateHost].
func Validate(r Permissions, quotas map[string]float64, networks bool) problem.List {
	p := ValidateQuotas("quotas", quotas)
	validateTopicPatterns("write", r.Write, &p)
	validateTopicPatterns("read", r.Read, &p)
	validatePatterns("groups", r.Groups, &p)
	for i, rules := range r.Rules {
		rules.validate(fmt.Sprintf("acls[%d]", i), networks, &p)
	}
	for i, id := range r.Streams {
		if err := ValidateApplication(id); err != nil {
			p.Add(fmt.Sprintf("streams[%d]", i), "%v", err)
		}
	}
	slices.SortFunc(p, func(a, b problem.Problem) int { return strings.Compare(a.Path, b.Path) })
	return p
}

// ValidateQuotas returns all problems with the quotas that are declared at a path.
func ValidateQuotas(path string, quotas map[string]float64) (p problem.List) {
	for _, name := range slices.Sorted(maps.Keys(quotas)) {
		switch limit := quotas[name]; {
		case !slices.Contains(Quotas(), name):
			p.Add(path+"."+name, "unknown user quota; %s", nearest(name, Quotas()))
		case limit <= 0:
			p.Add(path+"."+name, "must be greater than 0, got %v; omit it for no limit", limit)
		case strings.HasSuffix(name, "_byte_rate") && limit != math.Trunc(limit):
			p.Add(path+"."+name, "must be a whole number of bytes per second, got %v", limit)
		}
	}
	return p
}

func (r Rules) validate(path string, networks bool, p *problem.List) {
	if len(r.Allow)+len(r.Deny) == 0 {
		p.Add(path, "allow or deny is required, for example allow: [Create]")
	}
	if len(r.Topics)+len(r.Groups)+len(r.TransactionalIDs) == 0 && !r.Cluster {
		p.Add(path, "no resource specified; set topics, groups, transactionalIds or cluster: true")
	}
	for key, list := range map[string][]string{"allow": r.Allow, "deny": r.Deny} {
		for i, operation := range list {
			if !slices.Contains(Operations(), operation) {
				p.Add(fmt.Sprintf("%s.%s[%d]", path, key, i), "unknown ACL operation %q; %s", operation, nearest(operation, Operations()))
			}
		}
	}
	validateTopicPatterns(path+".topics", r.Topics, p)
	validatePatterns(path+".groups", r.Groups, p)
	validatePatterns(path+".transactionalIds", r.TransactionalIDs, p)
	for i, host := range r.Hosts {
		if err := ValidateHost(host, networks); err != nil {
			p.Add(fmt.Sprintf("%s.hosts[%d]", path, i), "%v", err)
		}
	}
}

// topicChars matches strings that contain only characters allowed in topic names.
var topicChars = regexp.MustCompile(`^[A-Za-z0-9._-]*$`)

// validateTopicPatterns checks topic names, which may end with *.
func validateTopicPatterns(path string, names []string, p *problem.List) {
	validatePatterns(path, names, p)
	for i, name := range names {
		if !topicChars.MatchString(strings.ReplaceAll(name, "*", "")) {
			p.Add(fmt.Sprintf("%s[%d]", path, i), "invalid topic name %q: must contain only letters, digits, '.', '_' and '-'", name)
		}
	}
}

// ValidateUserPatterns returns all problems with the usernames at a path, which may end with *.
func ValidateUserPatterns(path string, names []string) (p problem.List) {
	validatePatterns(path, names, &p)
	return p
}

// validatePatterns checks resource names, which may end with *.
func validatePatterns(path string, names []string, p *problem.List) {
	for i, name := range names {
		at := fmt.Sprintf("%s[%d]", path, i)
		switch {
		case name == "":
			p.Add(at, "must not be empty; specify a name, or \"*\" to match all")
		case strings.Contains(strings.TrimSuffix(name, "*"), "*"):
			p.Add(at, "invalid pattern %q: * is allowed only at the end of a name", name)
		}
	}
}

func nearest(word string, known []string) string {
	if near := problem.Nearest(word, known); near != "" {
		return "did you mean " + near + "?"
	}
	return "valid values are " + strings.Join(known, ", ")
}
