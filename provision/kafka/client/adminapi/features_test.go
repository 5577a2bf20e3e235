package adminapi

import (
	"maps"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFeatures_ReturnsSupportedAndFinalizedLevels(t *testing.T) {
	resp := &kmsg.ApiVersionsResponse{
		Version:           featuresVersion,
		SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: "metadata.version", MinVersion: 7, MaxVersion: 33}},
		FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "metadata.version", MinVersionLevel: 21, MaxVersionLevel: 21}},
	}
	got, err := plain.Features(t.Context(), fakeBroker(t, &kmsg.ApiVersionsRequest{Version: featuresVersion}, resp))
	if err != nil {
		t.Fatal(err)
	}
	want := Features{Supported: map[string]Levels{"metadata.version": {7, 33}}, Finalised: map[string]int16{"metadata.version": 21}}
	if !maps.Equal(got.Supported, want.Supported) || !maps.Equal(got.Finalised, want.Finalised) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRaise_SendsUpgradeOnlyUpdates(t *testing.T) {
	req := &kmsg.UpdateFeaturesRequest{Version: raiseVersion}
	address := fakeBroker(t, req, &kmsg.UpdateFeaturesResponse{Version: raiseVersion})
	if err := plain.Raise(t.Context(), address, map[string]int16{"metadata.version": 33, "group.version": 1}); err != nil {
		t.Fatal(err)
	}
	const onlyUp = 1
	want := []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "group.version", MaxVersionLevel: 1, UpgradeType: onlyUp}, {Feature: "metadata.version", MaxVersionLevel: 33, UpgradeType: onlyUp}}
	if len(req.FeatureUpdates) != len(want) {
		t.Fatalf("got %+v, want %+v", req.FeatureUpdates, want)
	}
	for i, w := range want {
		if got := req.FeatureUpdates[i]; got.Feature != w.Feature || got.MaxVersionLevel != w.MaxVersionLevel || got.UpgradeType != w.UpgradeType {
			t.Errorf("got %+v, want %+v", got, w)
		}
	}
}

func TestRaise_ErrorNamesRejectedFeature(t *testing.T) {
	why := "Broker 3 only supports versions 1-21"
	const invalidUpdate = 95 // INVALID_UPDATE_VERSION
	address := fakeBroker(t, &kmsg.UpdateFeaturesRequest{Version: raiseVersion}, &kmsg.UpdateFeaturesResponse{
		Version: raiseVersion, Results: []kmsg.UpdateFeaturesResponseResult{{Feature: "metadata.version", ErrorCode: invalidUpdate, ErrorMessage: &why}},
	})
	err := plain.Raise(t.Context(), address, map[string]int16{"metadata.version": 33})
	if err == nil || !strings.HasPrefix(err.Error(), "metadata.version: ") || !strings.HasSuffix(err.Error(), why) {
		t.Errorf("got %v, want the feature and %q", err, why)
	}
}
