package adminapi

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestControllers_ListsRegisteredControllers(t *testing.T) {
	req := &kmsg.DescribeClusterRequest{Version: controllersVersion}
	address := fakeBroker(t, req, &kmsg.DescribeClusterResponse{
		Version: controllersVersion, Brokers: []kmsg.DescribeClusterResponseBroker{{NodeID: 1, Host: "10.0.0.1", Port: 9093}, {NodeID: 3001, Host: "10.0.0.1", Port: 9095}},
	})
	got, err := plain.Controllers(t.Context(), address)
	if want := []Voter{{ID: 1, Host: "10.0.0.1", Port: 9093}, {ID: 3001, Host: "10.0.0.1", Port: 9095}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if req.EndpointType != controllerEndpoints {
		t.Errorf("endpoints of type %d were asked for, want %d, controllers'", req.EndpointType, controllerEndpoints)
	}
}

func TestRegister_SendsFeatureLevels(t *testing.T) {
	req := &kmsg.ControllerRegistrationRequest{}
	address := fakeBroker(t, req, &kmsg.ControllerRegistrationResponse{})
	err := plain.Register(t.Context(), address, Voter{ID: 3001, Listener: "CONTROLLER", Host: "10.0.0.1", Port: 9095}, map[string]Levels{"metadata.version": {7, 33}, "group.version": {0, 1}})
	if err != nil {
		t.Fatal(err)
	}
	if l := req.Listeners; req.ControllerID != 3001 || len(l) != 1 || l[0].Name != "CONTROLLER" || l[0].Host != "10.0.0.1" || l[0].Port != 9095 {
		t.Errorf("got %+v, want controller 3001 at 10.0.0.1:9095", req)
	}
	if f := req.Features; len(f) != 2 || f[0].Name != "group.version" || f[0].MaxSupportedVersion != 1 || f[1].Name != "metadata.version" || f[1].MinSupportedVersion != 7 || f[1].MaxSupportedVersion != 33 {
		t.Errorf("got %+v, want the levels of both features", req.Features)
	}
}
