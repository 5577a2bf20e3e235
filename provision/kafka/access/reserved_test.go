package access_test

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/job"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
)

// authorized evaluates a request as Kafka's StandardAuthorizer does, without the operations that others imply.
func authorized(acls []access.ACL, operation, resource, name string) (allowed bool) {
	for _, a := range acls {
		matches := a.Name == name || a.Name == "*" || a.Prefix && strings.HasPrefix(name, a.Name)
		if matches && a.Resource == resource && (a.Operation == operation || a.Operation == "All") {
			if a.Deny {
				return false
			}
			allowed = true
		}
	}
	return allowed
}

func allowAll(patterns ...string) access.Permissions {
	return access.Permissions{Rules: []access.Rules{{Allow: []string{"All"}, Topics: patterns, Groups: patterns, TransactionalIDs: patterns}}}
}

func TestWithDenials(t *testing.T) {
	star := []string{"*"}
	marker := mirror.Marker{Mirror: "old", Source: "id"}
	admin := allowAll("*")
	admin.Rules[0].Cluster = true
	for _, c := range []struct {
		name            string
		permissions     access.Permissions
		allowed, denied []string // OPERATION RESOURCE NAME
	}{
		{"wildcard writer", access.Permissions{Write: star}, []string{"Write topic orders", "Write topic weir-connect-archive", "Write topic mm2-offset-syncs.other.internal"}, []string{
			"Write topic " + access.CertificatesTopic, "Write topic " + marker.HistoryTopic(), "Write topic " + marker.FlagTopic(),
			"Write topic " + cluster.ReceiptPrefix + "1", "Write topic " + connector.ConfigsTopic, "Write topic old.checkpoints.internal",
		}},
		{
			"wildcard reader", access.Permissions{Read: star},
			[]string{"Read topic " + marker.HistoryTopic(), "Read topic " + access.CertificatesTopic}, []string{"Read topic " + connector.ConfigsTopic, "Read topic " + connector.StatusTopic},
		},
		{"shorter prefixes", allowAll("_*", "weir-*", "weir-connect*"), []string{"Delete topic _other", "Read group weir-connector"}, []string{
			"Delete topic " + access.CertificatesTopic, "Create topic " + marker.FlagTopic(), "AlterConfigs topic " + connector.OffsetsTopic,
			"Read group " + connector.Group, "Write transactionalId weir-producer/orders/0",
		}},
		{
			"named resource", access.Permissions{Read: []string{"*", connector.StatusTopic}, Write: star},
			[]string{"Read topic " + connector.StatusTopic}, []string{"Write topic " + connector.StatusTopic, "Read topic " + connector.ConfigsTopic},
		},
		{"a broker's privileges", admin, []string{"Write topic " + connector.ConfigsTopic}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			const checkpoints = "old.checkpoints.internal"
			acls := access.WithDenials("shop", c.permissions.ACLs(), checkpoints)
			for _, request := range slices.Concat(c.allowed, c.denied) {
				f := strings.Fields(request)
				if got, want := authorized(acls, f[0], f[1], f[2]), slices.Contains(c.allowed, request); got != want {
					t.Errorf("%s: got allowed=%t, want %t", request, got, want)
				}
			}
			if more := access.Denials("shop", acls, checkpoints); len(more) > 0 {
				t.Errorf("a second pass adds %v", more)
			}
			if got := access.WithoutDenials("shop", acls, checkpoints); !slices.Equal(got, c.permissions.ACLs()) {
				t.Errorf("got %v without the denials, want the declared %v", got, c.permissions.ACLs())
			}
		})
	}
}

func TestDenials_NoneWithoutOverlap(t *testing.T) {
	acls := access.Permissions{
		Write: []string{"orders.*"}, Groups: []string{"shop*"}, Rules: []access.Rules{{Allow: []string{access.Describe}, Topics: []string{"*"}, Groups: []string{"*"}}},
	}.ACLs()
	if got := access.Denials("shop", acls); len(got) > 0 {
		t.Errorf("got %v, want none", got)
	}
}

// Every resource of the workers is reserved, and no wildcard of a connector or mirror locks the workers out of it.
func TestDenials_CoverWorkers(t *testing.T) {
	if got := job.User(connect.Component); got != access.WorkersUser {
		t.Fatalf("the workers authenticate as %s, want %s", got, access.WorkersUser)
	}
	set := connector.Set{
		Connectors: []connector.Connector{{Name: "any", Read: []string{"*"}, Write: []string{"*"}}},
		Mirrors:    []connector.Mirror{{Name: "old", Topics: []string{".*"}, Groups: []string{".*"}}},
	}
	workers, other := slices.Concat(connect.ACLs(), set.ACLs()), access.WithDenials("shop", allowAll("*").ACLs())
	for _, a := range connect.ACLs() {
		if !authorized(workers, a.Operation, a.Resource, a.Name) {
			t.Errorf("the workers are denied %s", a)
		}
		harmless := a.Operation == "DescribeConfigs" || a.Operation == access.Read && a.Name == connector.OffsetsTopic
		if !harmless && authorized(other, a.Operation, a.Resource, a.Name) {
			t.Errorf("a wildcard allows %s", a)
		}
	}
	history := mirror.Marker{Mirror: "old", Source: "id"}.HistoryTopic()
	if !authorized(workers, access.Write, access.Topic, history) || authorized(workers, access.Write, access.Topic, access.CertificatesTopic) {
		t.Errorf("the workers must be able to write %s, but not %s: got %v", history, access.CertificatesTopic, workers)
	}
}
