package access

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// allows mimics Kafka's StandardAuthorizer: a matching deny ACL wins, and the default is to deny.
func allows(acls []ACL, operation, resource, name, host string) bool {
	allowed := false
	for _, a := range acls {
		matches := a.Name == name || a.Name == "*" || a.Prefix && strings.HasPrefix(name, a.Name)
		if a.Resource != resource || a.Operation != operation || !matches || a.Host != Anywhere && a.Host != host {
			continue
		}
		if a.Deny {
			return false
		}
		allowed = true
	}
	return allowed
}

// apply returns the ACLs that result from applying a batch.
func apply(current []ACL, b Batch) []ACL {
	if !b.Delete {
		return append(slices.Clone(current), b.ACLs...)
	}
	return slices.DeleteFunc(slices.Clone(current), func(a ACL) bool { return slices.Contains(b.ACLs, a) })
}

// randomACLs returns a random set of ACLs that often overlap.
func randomACLs(random *rand.Rand) []ACL {
	var all []ACL
	for range random.IntN(7) {
		all = append(all, ACL{
			Resource: []string{Topic, Group}[random.IntN(2)], Name: []string{"a", "ab", "b", "*"}[random.IntN(4)], Prefix: random.IntN(3) == 0,
			Operation: []string{Read, Write}[random.IntN(2)], Deny: random.IntN(3) == 0, Host: []string{Anywhere, "10.0.0.1"}[random.IntN(2)],
		})
	}
	slices.SortFunc(all, Compare)
	return slices.Compact(all)
}

// forEachRequest calls check with requests that cover every ACL that randomACLs can return.
func forEachRequest(check func(operation, resource, name, host string)) {
	for _, resource := range []string{Topic, Group} {
		for _, operation := range []string{Read, Write} {
			for _, name := range []string{"a", "ab", "abc", "b", "c"} {
				for _, host := range []string{"10.0.0.1", "10.0.0.2"} {
					check(operation, resource, name, host)
				}
			}
		}
	}
}

func TestPlan_AppliesDeclaredAndKeepsUnmanagedACLs(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 41))
		current, before, declared := randomACLs(random), randomACLs(random), randomACLs(random)
		if random.IntN(2) == 0 { // simulate a previous up that completed
			current = append(current, before...)
		}
		actual := current
		for _, b := range Plan(current, before, declared) {
			actual = apply(actual, b)
		}
		for _, a := range declared {
			if !slices.Contains(actual, a) {
				t.Fatalf("seed %d: declared, and not there: %s", seed, a)
			}
		}
		for _, a := range current {
			if stays := !slices.Contains(before, a) || slices.Contains(declared, a); slices.Contains(actual, a) != stays {
				t.Fatalf("seed %d: %s: it stays: %t, want %t", seed, a, !stays, stays)
			}
		}
		for _, a := range actual {
			if !slices.Contains(current, a) && !slices.Contains(declared, a) {
				t.Fatalf("seed %d: %s was not declared", seed, a)
			}
		}
		if again := Plan(actual, declared, declared); len(again) > 0 {
			t.Fatalf("seed %d: a second plan has %v", seed, again)
		}
	}
}

func TestPlan_NoTransientPermissionChanges(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 42))
		current, declared := randomACLs(random), randomACLs(random)
		plan := Plan(current, current, declared)
		after := current
		for _, b := range plan {
			after = apply(after, b)
		}
		actual := current
		for n, b := range plan {
			actual = apply(actual, b)
			forEachRequest(func(operation, resource, name, host string) {
				had, has, gets := allows(current, operation, resource, name, host), allows(actual, operation, resource, name, host), allows(after, operation, resource, name, host)
				if has && !had && !gets || !has && had && gets {
					t.Fatalf("seed %d: after batch %d of %v, %s on %s %s from %s: %t; before %t, at the end %t",
						seed, n, plan, operation, resource, name, host, has, had, gets)
				}
			})
		}
	}
}

func TestRemoval_LeavesNoACLs(t *testing.T) {
	for seed := range uint64(500) {
		current := randomACLs(rand.New(rand.NewPCG(seed, 43)))
		actual := current
		for _, b := range Removal(current) {
			actual = apply(actual, b)
		}
		if len(actual) > 0 {
			t.Fatalf("seed %d: %v are left of %v", seed, actual, current)
		}
	}
}

func TestPlanQuotas_KeepsUnmanagedQuotas(t *testing.T) {
	current := map[string]float64{"producer_byte_rate": 1, "consumer_byte_rate": 2, "request_percentage": 3}
	c := PlanQuotas(current, map[string]float64{"producer_byte_rate": 1, "consumer_byte_rate": 2}, map[string]float64{"consumer_byte_rate": 5})
	if got, want := fmt.Sprint(c), "{map[consumer_byte_rate:5] [producer_byte_rate]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if c := PlanQuotas(current, current, current); !c.Empty() {
		t.Errorf("got %v for what is as declared", c)
	}
}
