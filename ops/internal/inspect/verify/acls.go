package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/access/issued"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/message/phrase"
)

// maxListedACLs limits how many ACLs of a user, and how many users, a message lists.
const maxListedACLs = 3

// checkUndeclaredACLs reports the permissions that the stack file does not grant.
func (c *checker) checkUndeclaredACLs(ctx context.Context, r *recorder, certificates []issued.Certificate) {
	r.setActivity("waiting for a broker to list the ACLs")
	all, err := acl.List(ctx, c.Session, "")
	if err != nil {
		r.fail(c.uncheckedCluster("the ACLs", err))
		return
	}
	findings, warnings := evaluateACLs(all, certificates)
	r.fail(findings...)
	r.warn(warnings...)
}

// evaluateACLs returns a finding for each removed user that can still use its ACLs. weir issues certificates only to
// declared users, so a certificate of an undeclared user proves that it was removed. Any other undeclared ACL may
// have been created on purpose, and causes only a warning, unless its user is external.
func evaluateACLs(all []acl.Binding, certificates []issued.Certificate) (findings []report.Finding, warnings []string) {
	allowed := map[string][]string{}
	external := map[string]bool{}
	for _, b := range acl.Undeclared(all) {
		external[b.User] = b.External
		if !b.Deny {
			allowed[b.User] = append(allowed[b.User], b.String())
		}
	}
	var others []string
	for _, user := range slices.Sorted(maps.Keys(allowed)) {
		acls := phrase.JoinTruncated(allowed[user], maxListedACLs)
		if !slices.ContainsFunc(certificates, func(c issued.Certificate) bool { return c.User == user && c.Authentication == "" && c.Works() }) {
			if !external[user] {
				others = append(others, fmt.Sprintf("%s (%s)", user, acls))
			}
			continue
		}
		findings = append(findings, report.Finding{
			Found:    fmt.Sprintf("user %s was removed from the stack file, but has a valid certificate and ACLs: %s", user, acls),
			Expected: "no ACLs for a removed user", Next: "`ops acl delete " + user + "`",
		})
	}
	if len(others) > 0 {
		warnings = append(warnings, "undeclared ACLs grant access to "+phrase.JoinTruncated(others, maxListedACLs)+"; review them with `ops acl list`")
	}
	return findings, warnings
}
