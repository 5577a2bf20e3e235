package reset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// revert requests the changes that lead from got to want. The brokers apply them shortly afterward.
func (c cluster) revert(ctx context.Context, want, got map[int32]view) error {
	// The views differ only in their end offsets and in each broker's own settings.
	wanted, found := want[c.ids[0]], got[c.ids[0]]
	err := errors.Join(
		parallel.Each(c.ids, func(id int32) error { return c.revertSettings(ctx, id, want[id], got[id]) }),
		c.revertQuotas(ctx, wanted.Quotas, found.Quotas),
		c.revertACLs(ctx, wanted.ACLs, found.ACLs),
		c.removeUsers(ctx, wanted.Users, found.Users),
	)
	if err != nil {
		return err
	}
	return c.revertTopics(ctx, union(want, got, view.changedTopics), wanted, found)
}

// revertTopics deletes the named topics, and creates the declared ones again. Deleting only their records would keep
// their offsets.
func (c cluster) revertTopics(ctx context.Context, names []string, want, got view) error {
	millis := int32(limit.Milliseconds())
	deletion := &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: millis}
	creation := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: millis}
	for _, name := range names {
		if got.Topics[name] != nil {
			deletion.TopicNames = append(deletion.TopicNames, name)
		}
		if t := want.Topics[name]; t != nil {
			creation.Topics = append(creation.Topics, t.creation(name))
		}
	}
	controller, err := c.controller(ctx)
	if err != nil {
		return err
	}
	if len(deletion.TopicNames) > 0 {
		r, err := adminapi.Call[*kmsg.DeleteTopicsResponse](ctx, c.access, controller, deletion)
		for i := 0; err == nil && i < len(r.Topics); i++ {
			err = adminapi.ResponseError(r.Topics[i].ErrorCode, r.Topics[i].ErrorMessage)
		}
		if err != nil {
			return fmt.Errorf("delete the topics: %w", err)
		}
	}
	if len(creation.Topics) > 0 {
		r, err := adminapi.Call[*kmsg.CreateTopicsResponse](ctx, c.access, controller, creation)
		for i := 0; err == nil && i < len(r.Topics); i++ {
			err = adminapi.ResponseError(r.Topics[i].ErrorCode, r.Topics[i].ErrorMessage)
		}
		if err != nil {
			return fmt.Errorf("create the topics: %w", err)
		}
	}
	return nil
}

// controller returns the address of a broker that accepts changes to topics. With KRaft, every broker forwards them.
func (c cluster) controller(ctx context.Context) (string, error) {
	if c.kraft {
		return c.first(), nil
	}
	request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
	r, err := adminapi.Call[*kmsg.MetadataResponse](ctx, c.access, c.first(), request)
	if err != nil {
		return "", err
	}
	address, known := c.addresses[r.ControllerID]
	if !known {
		return "", errors.New("the cluster has no controller")
	}
	return address, nil
}

func (t *topic) creation(name string) kmsg.CreateTopicsRequestTopic {
	request := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: unknown, ReplicationFactor: unknown}
	for id, p := range t.Partitions {
		assignment := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(id), Replicas: p.Replicas}
		request.ReplicaAssignment = append(request.ReplicaAssignment, assignment)
	}
	for key, value := range t.Config {
		request.Configs = append(request.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	return request
}

// revertSettings reverts a broker's own settings, and for the first broker also the shared ones.
func (c cluster) revertSettings(ctx context.Context, id int32, want, got view) error {
	own := resource{kmsg.ConfigResourceTypeBroker, fmt.Sprint(id)}
	changes := map[resource][]kmsg.IncrementalAlterConfigsRequestResourceConfig{}
	for _, s := range changedKeys(want.Settings, got.Settings) {
		change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.Name}
		change.Op = kmsg.IncrementalAlterConfigOpDelete
		if value, declared := want.Settings[s]; declared {
			change.Op, change.Value = kmsg.IncrementalAlterConfigOpSet, &value
		}
		if s.Resource == own || id == c.ids[0] {
			changes[s.Resource] = append(changes[s.Resource], change)
		}
	}
	if len(changes) == 0 {
		return nil
	}
	request := &kmsg.IncrementalAlterConfigsRequest{Version: 1}
	for r, configs := range changes {
		one := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.Type, ResourceName: r.Name, Configs: configs}
		request.Resources = append(request.Resources, one)
	}
	r, err := adminapi.Call[*kmsg.IncrementalAlterConfigsResponse](ctx, c.access, c.addresses[id], request)
	for i := 0; err == nil && i < len(r.Resources); i++ {
		err = adminapi.ResponseError(r.Resources[i].ErrorCode, r.Resources[i].ErrorMessage)
	}
	if err != nil {
		return fmt.Errorf("restore the settings: %w", err)
	}
	return nil
}

func (c cluster) revertQuotas(ctx context.Context, want, got map[quota]float64) error {
	changes := map[string][]kmsg.AlterClientQuotasRequestEntryOp{}
	for _, q := range changedKeys(want, got) {
		value, declared := want[q]
		change := kmsg.AlterClientQuotasRequestEntryOp{Key: q.Name, Value: value, Remove: !declared}
		changes[q.Entity] = append(changes[q.Entity], change)
	}
	if len(changes) == 0 {
		return nil
	}
	request := &kmsg.AlterClientQuotasRequest{Version: 1}
	for entity, ops := range changes {
		var names map[string]*string
		if err := json.Unmarshal([]byte(entity), &names); err != nil {
			return err
		}
		entry := kmsg.AlterClientQuotasRequestEntry{Ops: ops}
		for kind, name := range names {
			entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
		}
		request.Entries = append(request.Entries, entry)
	}
	r, err := adminapi.Call[*kmsg.AlterClientQuotasResponse](ctx, c.access, c.first(), request)
	for i := 0; err == nil && i < len(r.Entries); i++ {
		err = adminapi.ResponseError(r.Entries[i].ErrorCode, r.Entries[i].ErrorMessage)
	}
	if err != nil {
		return fmt.Errorf("change the quotas: %w", err)
	}
	return nil
}

func (c cluster) revertACLs(ctx context.Context, want, got map[acl]bool) error {
	creation, deletion := &kmsg.CreateACLsRequest{Version: 3}, &kmsg.DeleteACLsRequest{Version: 3}
	for _, a := range changedKeys(want, got) {
		if want[a] {
			creation.Creations = append(creation.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
			})
			continue
		}
		deletion.Filters = append(deletion.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: a.Type, ResourceName: &a.Name, ResourcePatternType: a.Pattern,
			Principal: &a.Principal, Host: &a.Host, Operation: a.Operation, PermissionType: a.Permission,
		})
	}
	if len(deletion.Filters) > 0 {
		r, err := adminapi.Call[*kmsg.DeleteACLsResponse](ctx, c.access, c.first(), deletion)
		for i := 0; err == nil && i < len(r.Results); i++ {
			err = adminapi.ResponseError(r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
		}
		if err != nil {
			return fmt.Errorf("delete the ACLs: %w", err)
		}
	}
	if len(creation.Creations) > 0 {
		r, err := adminapi.Call[*kmsg.CreateACLsResponse](ctx, c.access, c.first(), creation)
		for i := 0; err == nil && i < len(r.Results); i++ {
			err = adminapi.ResponseError(r.Results[i].ErrorCode, r.Results[i].ErrorMessage)
		}
		if err != nil {
			return fmt.Errorf("create the ACLs: %w", err)
		}
	}
	return nil
}
