package provider

import (
	"errors"
	"strings"
	"testing"

	"weir/infra/provider/internal/lifecycle"
	"weir/provision/remote"
)

func TestDialer_SkipsContainerPendingCreation(t *testing.T) {
	h := remote.Host{Name: "weir-1", Address: "127.0.0.5", Container: true}
	env := registered(t, &Env{})
	env.containers.setPlan(h.Address, lifecycle.PlanCreate)
	_, err := remote.Direct(env.clients().Direct, nil, h).DialContext(t.Context(), "tcp", h.Address+":22")
	if _, gone := errors.AsType[*remote.NoContainerError](err); !gone || !strings.Contains(err.Error(), "container is not created yet") {
		t.Errorf("got %v, want an error that the container is not created yet", err)
	}
}
