package denial

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/access"
)

// Grants returns an indented users section that would allow the denied requests, with one line for each key, or "".
func Grants(all []Denial) string {
	byUser := map[string]map[string][]string{}
	for _, d := range all {
		key, list, ok := strings.Cut(d.Grant, ": [")
		if !ok {
			continue
		}
		if byUser[d.User] == nil {
			byUser[d.User] = map[string][]string{}
		}
		byUser[d.User][key] = append(byUser[d.User][key], strings.TrimSuffix(list, "]"))
	}
	if len(byUser) == 0 {
		return ""
	}
	text := "    users:\n"
	for _, user := range slices.Sorted(maps.Keys(byUser)) {
		text += fmt.Sprintf("      %q:\n", user)
		for _, key := range slices.Sorted(maps.Keys(byUser[user])) {
			text += fmt.Sprintf("        %s: [%s]\n", key, strings.Join(slices.Compact(slices.Sorted(slices.Values(byUser[user][key]))), ", "))
		}
	}
	if slices.ContainsFunc(all, Denial.grantsOnlyDescribe) {
		text += "    # Clients send Describe first. To consume or produce, they need read, groups or write, which include it.\n"
	}
	return text
}

func (d Denial) grantsOnlyDescribe() bool {
	return d.Operation == access.Describe && strings.HasPrefix(d.Grant, "acls") && d.Resource != access.Cluster
}

// GrantsToProceed is like [Grants], but also allows the requests that a client sends once Describe succeeds. It is for a test,
// whose requests are the developer's own.
func GrantsToProceed(all []Denial) string {
	next := map[string][]string{access.Topic: {access.Read, access.Write}, access.Group: {access.Read}, access.TransactionalID: {access.Write}}
	var wider []Denial
	comment := ""
	for _, d := range all {
		if !d.grantsOnlyDescribe() || next[d.Resource] == nil {
			wider = append(wider, d)
			continue
		}
		for _, d.Operation = range next[d.Resource] {
			d.Grant = grant(access.ACL{Resource: d.Resource, Name: d.Name, Operation: d.Operation}, nil)
			wider = append(wider, d)
		}
		if d.Resource == access.Topic {
			comment = "    # A denied Describe does not show whether the client reads or writes; keep only the permissions that it needs.\n"
		}
	}
	return Grants(wider) + comment
}
