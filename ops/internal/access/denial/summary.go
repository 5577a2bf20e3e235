package denial

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/access/acl"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/phrase"
)

// Denial sums up the denied requests of one user for one operation and resource. Its JSON form is stable: fields are only ever added.
type Denial struct {
	// User is the user's name in the stack file, or otherwise in Kafka.
	User      string `json:"user"`
	Operation string `json:"operation"`
	// Resource is the resource type, such as topic, and Name is the name that the client requested.
	Resource string    `json:"resource"`
	Name     string    `json:"name"`
	Count    int       `json:"count"`
	Last     time.Time `json:"last"`
	// Grant is the line to add to the user's declaration. If it is empty, Reason explains why none is suggested.
	Grant  string `json:"grant,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// The limits of a summary. The first keeps one user's denials from hiding all others.
const (
	maxPerUser = 8
	maxDenials = 24
)

// Summarize groups the entries that the bindings still deny, the most frequent first. omitted counts the groups beyond the limits.
func Summarize(entries []Entry, bindings []acl.Binding, users []inventory.User) (shown []Denial, omitted int) {
	acls := map[string][]access.ACL{}
	for _, b := range bindings {
		acls[b.User] = append(acls[b.User], b.ACL)
	}
	var all []Denial
	index := map[[4]string]int{}
	for _, e := range entries {
		has := slices.Concat(acls[e.User], acls["*"])
		if allowed, _ := access.Authorize(has, e.Request); allowed {
			continue
		}
		key := [4]string{e.User, e.Request.Operation, e.Request.Resource, e.Request.Name}
		if _, seen := index[key]; !seen {
			index[key], all = len(all), append(all, explain(e, has, users))
		}
		d := &all[index[key]]
		if d.Count++; e.Time.After(d.Last) {
			d.Last = e.Time.Truncate(time.Second)
		}
	}
	slices.SortFunc(all, func(a, b Denial) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), slices.Compare([]string{a.User, a.Resource, a.Name, a.Operation}, []string{b.User, b.Resource, b.Name, b.Operation}))
	})
	perUser := map[string]int{}
	for _, d := range all {
		if perUser[d.User]++; perUser[d.User] <= maxPerUser && len(shown) < maxDenials {
			shown = append(shown, d)
		}
	}
	return shown, len(all) - len(shown)
}

// plainName matches the names that need no escapes, and that a stack file does not read as patterns.
var plainName = regexp.MustCompile(`^[A-Za-z0-9._:/@+=-]{1,249}$`)

// explain returns a denial with its grant, or with the reason why it has no grant. has holds the user's current ACLs.
func explain(e Entry, has []access.ACL, users []inventory.User) Denial {
	r := e.Request
	d := Denial{User: e.User, Operation: r.Operation, Resource: r.Resource, Name: r.Name}
	i := slices.IndexFunc(users, func(u inventory.User) bool { return u.KafkaName() == e.User })
	if i < 0 {
		d.Reason = "the user is not declared"
		return d
	}
	d.User = users[i].Name
	_, denied := access.Authorize(has, r)
	declared, _ := access.Authorize(users[i].ACLs, r)
	r.Host = access.Anywhere
	allowsElsewhere := func(a access.ACL) bool {
		a.Host = access.Anywhere
		allowed, _ := access.Authorize([]access.ACL{a}, r)
		return allowed
	}
	owner := slices.IndexFunc(users, func(u inventory.User) bool { return owns(u, r) })
	switch {
	case access.Reserved(r), r.Resource == access.Topic && internaltopic.Reserved(r.Name):
		d.Reason = "the resource belongs to Kafka or weir"
	case denied:
		d.Reason = "a deny ACL applies; see `ops acl list " + d.User + "`"
	case declared:
		d.Reason = "the permission is declared, but missing from the cluster; run `ops repair`"
	case access.ValidateName(d.User) != nil:
		d.Reason = "weir derives this user's ACLs from its job, backup or connectors"
	case slices.ContainsFunc(has, allowsElsewhere):
		d.Reason = "the user has this permission only from other hosts"
	case owner >= 0 && !owns(users[i], r):
		d.Reason = "it belongs to user " + users[owner].Name
	case r.Operation == "All", r.Resource == access.Cluster && !strings.HasPrefix(r.Operation, access.Describe):
		d.Reason = "only an administrator needs this permission"
	case !plainName.MatchString(r.Name), len(access.Validate(access.PermissionsOf([]access.ACL{r}), nil, false)) > 0:
		d.Reason = "the name or type of the resource is unusual"
	default:
		d.Grant = grant(r, has)
	}
	return d
}

// owns reports whether a user is declared to use the request's group or transactional id, other than by a wildcard. A second
// user could take over that group's partitions, or fence that producer.
func owns(u inventory.User, r access.ACL) bool {
	r.Operation = map[string]string{access.Group: access.Read, access.TransactionalID: access.Write}[r.Resource]
	return r.Operation != "" && slices.ContainsFunc(u.ACLs, func(a access.ACL) bool {
		r.Host = a.Host
		allowed, _ := access.Authorize([]access.ACL{a}, r)
		return allowed && a.Name != "*"
	})
}

// grant returns the line that allows a request. For an internal topic of one of the user's groups, it declares the application.
func grant(r access.ACL, has []access.ACL) string {
	groups := slices.DeleteFunc(access.PermissionsOf(has).Groups, func(id string) bool { return access.ValidateApplication(id) != nil })
	if id := access.ApplicationOf(r.Name, groups); id != "" {
		if allowed, _ := access.Authorize(access.Permissions{Streams: []string{id}}.ACLs(), r); allowed {
			return fmt.Sprintf("streams: [%q]", id)
		}
	}
	shorthands := map[[2]string]string{{access.Topic, access.Read}: "read", {access.Topic, access.Write}: "write", {access.Group, access.Read}: "groups"}
	if key := shorthands[[2]string{r.Resource, r.Operation}]; key != "" {
		return fmt.Sprintf("%s: [%q]", key, r.Name)
	}
	if r.Resource == access.Cluster {
		return fmt.Sprintf("acls: [{allow: [%s], cluster: true}]", r.Operation)
	}
	return fmt.Sprintf("acls: [{allow: [%s], %ss: [%q]}]", r.Operation, r.Resource, r.Name)
}

// String describes the denial in printable ASCII.
func (d Denial) String() string {
	on := d.Resource
	if d.Resource != access.Cluster {
		on += " " + printable(d.Name)
	}
	return fmt.Sprintf("%s was denied %s on %s %s, last at %s UTC", printable(d.User), d.Operation, on, phrase.Count(d.Count, "time"), d.Last.Format(time.TimeOnly))
}

// printable escapes backticks too, because they mark the commands in a message.
func printable(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return strings.ReplaceAll(fmt.Sprintf("%+.80q", name), "`", `\x60`)
}
