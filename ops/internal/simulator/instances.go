package simulator

import (
	"fmt"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/ops/internal/simulator/model"
)

// withInstanceIDs sets the instanceId of each node's connection, as a Cluster resource does for virtual machines. A stack
// file has no such key. The ID changes each time that the machine is recreated.
func (s *session) withInstanceIDs(inputs property.Map) property.Map {
	for _, key := range []string{"brokers", "controllers"} {
		if !s.identified || !inputs.Get(key).IsArray() {
			continue
		}
		nodes := inputs.Get(key).AsArray().AsSlice()
		for i, value := range nodes {
			node := value.AsMap()
			name := node.Get("machine").AsString()
			times := len(slices.DeleteFunc(slices.Clone(s.recreated), func(m int) bool { return model.Name(m) != name }))
			connection := node.Get("connection").AsMap().Set("instanceId", property.New(fmt.Sprint(name, "-", times)))
			nodes[i] = property.New(node.Set("connection", property.New(connection)))
		}
		inputs = inputs.Set(key, property.New(nodes))
	}
	return inputs
}
