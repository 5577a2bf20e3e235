package state

import (
	"encoding/json"
	"strings"
	"testing"

	"weir/provision/component"
	"weir/provision/message/hint"
)

// withClusters returns a state with a Cluster resource NAME for each cluster NAME-dev. The name "file" represents the
// cluster in the stack file.
func withClusters(names ...string) (s State) {
	const prefix = "urn:pulumi:dev::shop::"
	for _, name := range names {
		kafka := Resource{Type: "weir:index:Kafka", Parent: prefix + StackType + "::shop-dev", Inputs: json.RawMessage(`{"cluster": "` + name + `-dev", "tls": {"authority": "` + name + `.pem"}}`)}
		if name != "file" {
			kafka.Parent = prefix + "team:index:Platform$" + component.ClusterType + "::" + name
			s.Resources = append(s.Resources, Resource{Type: component.ClusterType, URN: kafka.Parent})
		}
		s.Resources = append(s.Resources, kafka)
	}
	return s
}

func TestComponent_SelectsCluster(t *testing.T) {
	for _, c := range []struct{ clusters, flag, want, wantErr string }{
		{clusters: "file", want: "file"},
		{clusters: "file", flag: "file-dev", want: "file"},
		{clusters: "file", flag: "events", wantErr: "no cluster events"},
		{clusters: "", flag: "events", wantErr: "has not been deployed"},
		{clusters: "events", want: "events"},
		{clusters: "events audit", wantErr: "several clusters: audit, events"},
		{clusters: "events audit", flag: "audit", want: "audit"},
		{clusters: "events audit", flag: "events-dev", want: "events"},
		{clusters: "events audit", flag: "event", wantErr: "one of audit, events"},
		{clusters: "events events-dev", flag: "events-dev", want: "events-dev"},
		{clusters: "events file", want: "file"},
		{clusters: "file events", flag: "events", want: "events"},
	} {
		t.Run(c.clusters+"/"+c.flag, func(t *testing.T) {
			s := withClusters(strings.Fields(c.clusters)...)
			selected, err := s.Component(c.flag)
			if err != nil || c.wantErr != "" {
				if err == nil || c.wantErr == "" || !strings.Contains(hint.Message(err), c.wantErr) {
					t.Errorf("got the error %v, want %q", err, c.wantErr)
				}
				return
			}
			if file, _ := s.Of(selected).ExternalCA(); file != c.want+".pem" || (selected == nil) != (c.want == "file") {
				t.Errorf("got %v with the CA %s, want cluster %s", selected, file, c.want)
			}
		})
	}
}
