package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/update"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
	"weir/provision/network"
)

func TestVerification(t *testing.T) {
	urn := func(kind string) resource.URN {
		return resource.URN("urn:pulumi:test::weir::weir:index:" + kind + "::x")
	}
	text := func(key, value string) property.Map { return property.Map{}.Set(key, property.New(value)) }
	for name, c := range map[string]struct {
		healthy bool
		prepare func(*Env)
		// want and afterRemoval match the errors of the update and of the user's deletion.
		want, afterRemoval string
		// deleted is the kind of resource that the engine deletes instead of the user.
		deleted string
	}{
		"healthy":   {healthy: true, prepare: func(*Env) {}},
		"unhealthy": {prepare: func(*Env) {}, want: "failed its checks"},
		"deferred": {healthy: true, want: "deferred on m3", prepare: func(e *Env) {
			e.update.Latest.Add(urn("Kafka"), property.Map{}.Set("waiting", property.New(text("m3", "unreachable"))))
		}},
		"failed rebalance": {healthy: true, want: "the rebalance did not complete", prepare: func(e *Env) {
			e.update.Latest.Add(urn("Rebalance"), text("failure", "broker 3 is down"))
		}},
		"pending removal":  {afterRemoval: "failed its checks", prepare: func(e *Env) { e.update.Stored.Add(urn("User"), text("name", "leaver")) }},
		"replaced brokers": {deleted: "Kafka", afterRemoval: "failed its checks", prepare: func(e *Env) { e.update.Stored.Add(urn("User"), text("name", "leaver")) }},
		"another deletion": {deleted: "Host", prepare: func(e *Env) { e.update.Stored.Add(urn("User"), text("name", "leaver")) }},
		"declared user": {want: "failed its checks", prepare: func(e *Env) {
			e.update.Stored.Add(urn("User"), text("name", "leaver"))
			e.update.Declared.Add(urn("User"), text("name", "leaver"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := Verification{registered(t, &Env{Driver: PulumiCLI, CLI: CLI{Verify: func(
				context.Context, *network.Network, inventory.Cluster, map[string]adminapi.Login, []string, func(string),
			) (string, bool, error) {
				return "report", c.healthy, nil
			}}})}
			c.prepare(v.env)
			state, err := v.run(t.Context(), VerificationArgs{Inventory: "{}"}, VerificationState{}, false)
			failed, _ := errors.AsType[infer.ResourceInitFailedError](err)
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(failed.Reasons), c.want) {
				t.Errorf("got %v %q, want %q", err, failed.Reasons, c.want)
			}
			phases := update.WithPhases(p.Provider{Delete: func(context.Context, p.DeleteRequest) error { return nil }}, v.env.update)
			if err := phases.Delete(t.Context(), p.DeleteRequest{Urn: urn(cmp.Or(c.deleted, "User")), Properties: text("name", "leaver")}); (err == nil) != (c.afterRemoval == "") || !strings.Contains(fmt.Sprint(err), c.afterRemoval) {
				t.Errorf("after the removal: got %v, want %q", err, c.afterRemoval)
			}
			next, _ := v.diff(t.Context(), p.DiffRequest{State: text("failedAt", value(state.FailedAt))}, nil)
			if got, want := next.HasChanges, name != "healthy"; got != want {
				t.Errorf("the next update repeats the checks: got %t, want %t", got, want)
			}
		})
	}
}

func TestVerification_ExplainsHowToMoveAnonymousClients(t *testing.T) {
	unhealthy := func(
		context.Context, *network.Network, inventory.Cluster, map[string]adminapi.Login, []string, func(string),
	) (string, bool, error) {
		return "report", false, nil
	}
	v := Verification{registered(t, &Env{Driver: PulumiCLI, CLI: CLI{Verify: unhealthy}})}
	for _, open := range []bool{true, false} {
		err := v.check(t.Context(), inventory.Cluster{Kafka: &inventory.Kafka{TLS: &inventory.TLS{Open: open}}}, nil)
		if got := hint.Message(err); strings.Contains(got, "--continue-on-error") != open {
			t.Errorf("got %q, want --continue-on-error: %t", got, open)
		}
	}
}

// The engine deletes a job only after the checks have passed, so they must accept its unit.
func TestVerification_NamesRemovedJobs(t *testing.T) {
	var got []string
	verifier := func(
		_ context.Context, _ *network.Network, _ inventory.Cluster, _ map[string]adminapi.Login,
		removedJobs []string, _ func(string),
	) (string, bool, error) {
		got = removedJobs
		return "report", true, nil
	}
	v := Verification{registered(t, &Env{Driver: PulumiCLI, CLI: CLI{Verify: verifier}})}
	for unit, kind := range map[string]string{"kept": "Job", "refreshed": "Job", "spark": "SparkJob"} {
		urn := resource.URN("urn:pulumi:test::weir::weir:index:" + kind + "::" + unit)
		v.env.update.Stored.Add(urn, property.Map{}.Set("unit", property.New(unit)))
	}
	last := VerificationState{}
	last.Inventory = `{"jobs": [{"unit": "moved", "machine": "m1"}, {"unit": "not-refreshed"}]}`
	declared := VerificationArgs{Inventory: `{"jobs": [{"unit": "kept"}, {"unit": "moved", "machine": "m2"}]}`}
	if _, err := v.run(t.Context(), declared, last, false); err != nil {
		t.Fatal(err)
	}
	if want := []string{"not-refreshed", "refreshed", "spark"}; !slices.Equal(got, want) {
		t.Errorf("got the removed jobs %q, want %q", got, want)
	}
}
