package provider

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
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
	}{
		"healthy":   {healthy: true, prepare: func(*Env) {}},
		"unhealthy": {prepare: func(*Env) {}, want: "failed its checks"},
		"deferred": {healthy: true, want: "deferred on m3", prepare: func(e *Env) {
			e.update.latest.add(urn("Kafka"), property.Map{}.Set(waitingKey, property.New(text("m3", "unreachable"))))
		}},
		"failed rebalance": {healthy: true, want: "the rebalance did not complete", prepare: func(e *Env) {
			e.update.latest.add(urn("Rebalance"), text("failure", "broker 3 is down"))
		}},
		"pending removal": {afterRemoval: "failed its checks", prepare: func(e *Env) { e.stored.add(urn("User"), text("name", "leaver")) }},
		"declared user": {want: "failed its checks", prepare: func(e *Env) {
			e.stored.add(urn("User"), text("name", "leaver"))
			e.declared.add(urn("User"), text("name", "leaver"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := Verification{&Env{Verify: func(context.Context, inventory.Cluster, map[string]adminapi.Login, func(string)) (string, bool, error) {
				return "report", c.healthy, nil
			}}}
			c.prepare(v.env)
			state, err := v.run(t.Context(), VerificationArgs{Inventory: "{}"}, VerificationState{}, false)
			failed, _ := errors.AsType[infer.ResourceInitFailedError](err)
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(failed.Reasons), c.want) {
				t.Errorf("got %v %q, want %q", err, failed.Reasons, c.want)
			}
			if err := v.afterRemoval(t.Context(), identity{Kind: "User", Name: "leaver"}); (err == nil) != (c.afterRemoval == "") || !strings.Contains(fmt.Sprint(err), c.afterRemoval) {
				t.Errorf("after the removal: got %v, want %q", err, c.afterRemoval)
			}
			if got, want := v.isDue(t.Context(), p.DiffRequest{State: text("failedAt", value(state.FailedAt))}), c.want+c.afterRemoval != ""; got != want {
				t.Errorf("the next update repeats the checks: got %t, want %t", got, want)
			}
		})
	}
}
