package verify

import (
	"strings"
	"testing"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/access/issued"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/clientcert"
)

func TestEvaluateACLs(t *testing.T) {
	write := access.ACL{Resource: access.Topic, Name: "orders", Operation: access.Write, Host: access.Anywhere}
	deny := write
	deny.Deny = true
	certificate := func(authentication, status string) []issued.Certificate {
		return []issued.Certificate{{Record: clientcert.Record{User: "shop"}, Authentication: authentication, Status: status}}
	}
	for _, c := range []struct {
		name         string
		binding      acl.Binding
		certificates []issued.Certificate
		fails, warns bool
	}{
		{"declared", acl.Binding{User: "shop", ACL: write, Declared: true}, certificate(access.MTLS, issued.Valid), false, false},
		{"removed user with a valid certificate", acl.Binding{User: "shop", ACL: write}, certificate("", issued.Valid), true, false},
		{"removed user with an expired certificate", acl.Binding{User: "shop", ACL: write}, certificate("", issued.Expired), false, true},
		{"removed user with only a deny ACL", acl.Binding{User: "shop", ACL: deny}, certificate("", issued.Valid), false, false},
		{"declared user with a further ACL", acl.Binding{User: "shop", ACL: write}, certificate(access.MTLS, issued.Valid), false, true},
		{"user of a removed job", acl.Binding{User: "job-connect", ACL: write}, certificate("", issued.Valid), false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			findings, warnings := evaluateACLs([]acl.Binding{c.binding}, c.certificates)
			if (len(findings) > 0) != c.fails || (len(warnings) > 0) != c.warns {
				t.Fatalf("got findings %v and warnings %q; want a finding: %t, a warning: %t", findings, warnings, c.fails, c.warns)
			}
			for _, f := range findings {
				warnings = append(warnings, f.Found)
			}
			for _, text := range warnings {
				if !strings.Contains(text, c.binding.User) || !strings.Contains(text, write.String()) {
					t.Errorf("%q does not name the user and the ACL", text)
				}
			}
		})
	}
}
