//go:build soak

package e2e

import (
	"net"
	"testing"
)

func TestSecurity_NothingIsOpenByAccidentWithPulumi_Soak(t *testing.T) {
	s := newProgramStack(t, 1, section{"name": "orders", "partitions": 1}, section{"name": "payroll", "partitions": 1})
	users := s.Cluster["users"].(section)
	s.Cluster["verify"] = true
	s.kafka["security"], s.Cluster["users"] = nil, nil
	s.kafka["allowAnonymous"] = true
	s.run(t, 0, pulumiUp)
	delete(s.kafka, "allowAnonymous")

	step(t, "anonymous access fails the verification", func(t *testing.T) {
		s.kafka["security"], s.Cluster["users"] = section{}, users
		users["till"] = section{"authentication": "mtls", "read": []string{"orders"}}
		wantAll(t, s.run(t, pulumiFailed, pulumiUp), anonymousAccessFinding, "NOT healthy", "--continue-on-error")
		s.run(t, 0, "ops user credentials till --dir client-till")
		s.run(t, 0, "ops roll --dry-run")
		wantAll(t, s.run(t, 10, "ops repair --yes"), anonymousAccessFinding)
	})
	step(t, "the next update closes the ports", func(t *testing.T) {
		anonymous, err := net.Dial("tcp", programNetwork+".11:9092")
		if err != nil {
			t.Fatal(err)
		}
		// The program's clients get their credentials while the ports are open.
		wantAll(t, s.run(t, pulumiFailed, pulumiUp+" --continue-on-error"), "appSecret replaced")
		wantAll(t, s.run(t, 0, "pulumi stack output bootstrapServers"), ":9096")
		anonymous.Close()
		wantAll(t, s.run(t, 0, pulumiUp), "cluster events is healthy")
		s.fill(t, "orders", "payroll")
	})
	step(t, "a removed user's name needs consent", func(t *testing.T) {
		s.Cluster["verify"] = false
		delete(users, "till")
		s.run(t, 0, pulumiUp)
		users["till"] = section{"read": []string{"payroll"}}
		wantAll(t, s.run(t, pulumiFailed, "pulumi preview"), "cannot create user till")
		refusal := s.run(t, pulumiFailed, "WEIR_REINSTATE_CERTIFICATES=another "+pulumiUp)
		wantAll(t, s.run(t, 0, "ops acl list till"), "has no ACLs")
		s.run(t, 0, suggested(t, refusal, "WEIR_REINSTATE_CERTIFICATES=till pulumi up")+" --yes --skip-preview")
		wantAll(t, s.run(t, 0, "ops acl list till"), "Read on topic payroll")
	})
}
