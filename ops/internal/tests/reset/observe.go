package reset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// observer fills in the view of one broker. Kafka 3.9 and later accept the versions of its requests.
type observer struct {
	cluster
	id      int32
	address string
	view    view
	// describes selects the topics whose settings and end offsets are read. The others are going to be deleted.
	describes func(topic string) bool
}

func (o observer) observe(ctx context.Context) error {
	steps := []func(context.Context) error{o.topics, o.endOffsets, o.settings, o.quotas, o.coordinated, o.acls}
	if o.kraft {
		steps = append(steps, o.quorum)
	}
	for _, step := range append(steps, o.users, o.tokens) {
		if err := step(ctx); err != nil {
			return fmt.Errorf("read the state of broker %d: %w", o.id, err)
		}
	}
	return nil
}

func (o observer) topics(ctx context.Context) error {
	r, err := adminapi.Call[*kmsg.MetadataResponse](ctx, o.access, o.address, &kmsg.MetadataRequest{Version: 12})
	if err != nil {
		return err
	}
	o.view.Fixed["the number of running brokers"] = fmt.Sprint(len(r.Brokers))
	for _, found := range r.Topics {
		t := &topic{Partitions: make([]partition, len(found.Partitions)), Config: map[string]string{}}
		for _, p := range found.Partitions {
			if p.Partition < 0 || int(p.Partition) >= len(t.Partitions) {
				continue // with ZooKeeper, a broker forgets the partitions of a deleted topic one by one
			}
			state := partition{Replicas: p.Replicas, Leader: p.Leader, Epoch: p.LeaderEpoch, InSync: len(p.ISR)}
			t.Partitions[p.Partition] = state
		}
		if found.Topic != nil {
			o.view.Topics[*found.Topic] = t
		}
	}
	return nil
}

func (o observer) endOffsets(ctx context.Context) error {
	const latest, asFollower = -1, -2 // a follower's view includes the records above the high watermark
	request := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: asFollower}
	for name, t := range o.view.Topics {
		led := kmsg.ListOffsetsRequestTopic{Topic: name}
		for id, p := range t.Partitions {
			if p.Leader == o.id && o.describes(name) {
				t.Partitions[id].End = unknown
				led.Partitions = append(led.Partitions, kmsg.ListOffsetsRequestTopicPartition{
					Partition: int32(id), CurrentLeaderEpoch: unknown, Timestamp: latest,
				})
			}
		}
		if len(led.Partitions) > 0 {
			request.Topics = append(request.Topics, led)
		}
	}
	r, err := adminapi.Call[*kmsg.ListOffsetsResponse](ctx, o.access, o.address, request)
	if err != nil {
		return err
	}
	for _, found := range r.Topics {
		t := o.view.Topics[found.Topic]
		for _, p := range found.Partitions {
			if t != nil && p.ErrorCode == 0 && p.Partition >= 0 && int(p.Partition) < len(t.Partitions) {
				t.Partitions[p.Partition].End = p.Offset
			}
		}
	}
	return nil
}

// ownSource maps a kind of resource to the source of the settings that are made on it.
var ownSource = map[kmsg.ConfigResourceType]kmsg.ConfigSource{
	kmsg.ConfigResourceTypeTopic:         kmsg.ConfigSourceDynamicTopicConfig,
	kmsg.ConfigResourceTypeBroker:        kmsg.ConfigSourceDynamicBrokerConfig,
	kmsg.ConfigResourceTypeBrokerLogger:  kmsg.ConfigSourceDynamicBrokerLoggerConfig,
	kmsg.ConfigResourceTypeClientMetrics: kmsg.ConfigSourceClientMetricsConfig,
	kmsg.ConfigResourceTypeGroupConfig:   kmsg.ConfigSourceGroupConfig,
}

var allBrokers = resource{Type: kmsg.ConfigResourceTypeBroker}

func (o observer) settings(ctx context.Context) error {
	resources, err := o.resources(ctx)
	if err != nil {
		return err
	}
	request := &kmsg.DescribeConfigsRequest{Version: 4}
	for _, r := range resources {
		query := kmsg.DescribeConfigsRequestResource{ResourceType: r.Type, ResourceName: r.Name}
		request.Resources = append(request.Resources, query)
	}
	response, err := adminapi.Call[*kmsg.DescribeConfigsResponse](ctx, o.access, o.address, request)
	if err != nil {
		return err
	}
	for _, found := range response.Resources {
		r := resource{found.ResourceType, found.ResourceName}
		err := adminapi.ResponseError(found.ErrorCode, found.ErrorMessage)
		if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			delete(o.view.Topics, r.Name)
		} else if err != nil {
			return err
		}
		for _, entry := range found.Configs {
			if entry.Source == ownSource[r.Type] || r == allBrokers {
				o.addSetting(r, entry)
			}
		}
	}
	return nil
}

func (o observer) addSetting(r resource, entry kmsg.DescribeConfigsResponseResourceConfig) {
	var value string
	if entry.Value != nil {
		value = *entry.Value
	}
	switch t := o.view.Topics[r.Name]; {
	case r.Type == kmsg.ConfigResourceTypeBrokerLogger:
		o.view.Loggers[entry.Name] = value
	case r.Type != kmsg.ConfigResourceTypeTopic:
		o.view.Settings[setting{r, entry.Name}] = value
	case t != nil:
		t.Config[entry.Name] = value
	}
}

// resources lists everything that can have settings.
func (o observer) resources(ctx context.Context) ([]resource, error) {
	id := fmt.Sprint(o.id)
	all := []resource{allBrokers, {kmsg.ConfigResourceTypeBroker, id}, {kmsg.ConfigResourceTypeBrokerLogger, id}}
	for name := range o.view.Topics {
		if o.describes(name) {
			all = append(all, resource{kmsg.ConfigResourceTypeTopic, name})
		}
	}
	if !o.kraft {
		return all, nil
	}
	request := &kmsg.ListConfigResourcesRequest{} // version 0 lists the subscriptions to client metrics
	if o.listsGroups {
		request.Version = 1
		request.ResourceTypes = []int8{
			int8(kmsg.ConfigResourceTypeClientMetrics), int8(kmsg.ConfigResourceTypeGroupConfig),
		}
	}
	r, err := adminapi.Call[*kmsg.ListConfigResourcesResponse](ctx, o.access, o.address, request)
	if err != nil {
		return nil, err
	}
	for _, found := range r.ConfigResources {
		all = append(all, resource{kmsg.ConfigResourceType(found.Type), found.Name})
	}
	return all, nil
}

func (o observer) quotas(ctx context.Context) error {
	request := &kmsg.DescribeClientQuotasRequest{Version: 1}
	r, err := adminapi.Call[*kmsg.DescribeClientQuotasResponse](ctx, o.access, o.address, request)
	if err != nil {
		return err
	}
	for _, entry := range r.Entries {
		names := map[string]*string{}
		for _, part := range entry.Entity {
			names[part.Type] = part.Name
		}
		entity, _ := json.Marshal(names) // strings always encode
		for _, value := range entry.Values {
			o.view.Quotas[quota{string(entity), value.Key}] = value.Value
		}
	}
	return nil
}

// coordinated counts a coordinator that is loading as a group, so that it is awaited like one.
func (o observer) coordinated(ctx context.Context) error {
	listGroups := &kmsg.ListGroupsRequest{Version: 4}
	groups, err := adminapi.Call[*kmsg.ListGroupsResponse](ctx, o.access, o.address, listGroups)
	if groups == nil {
		return err
	}
	if err != nil || len(groups.Groups) > 0 {
		o.view.Coordinated["the groups"] = true
	}
	listTransactions := &kmsg.ListTransactionsRequest{}
	transactions, err := adminapi.Call[*kmsg.ListTransactionsResponse](ctx, o.access, o.address, listTransactions)
	if transactions == nil {
		return err
	}
	if err != nil || len(transactions.TransactionStates) > 0 {
		o.view.Coordinated["the transactions"] = true
	}
	return nil
}

func (o observer) acls(ctx context.Context) error {
	r, err := adminapi.Call[*kmsg.DescribeACLsResponse](ctx, o.access, o.address, &kmsg.DescribeACLsRequest{
		Version: 3, ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	if errors.Is(err, sarama.ErrSecurityDisabled) {
		return nil
	} else if err != nil {
		return err
	}
	for _, found := range r.Resources {
		for _, a := range found.ACLs {
			o.view.ACLs[acl{
				Type: found.ResourceType, Pattern: found.ResourcePatternType, Name: found.ResourceName,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, Permission: a.PermissionType,
			}] = true
		}
	}
	return nil
}

// users also applies to a cluster without authentication, which stores credentials all the same.
func (o observer) users(ctx context.Context) error {
	request := &kmsg.DescribeUserSCRAMCredentialsRequest{}
	r, err := adminapi.Call[*kmsg.DescribeUserSCRAMCredentialsResponse](ctx, o.access, o.address, request)
	if err != nil {
		return err
	}
	for _, user := range r.Results {
		for _, info := range user.CredentialInfos {
			o.view.Users[credential{user.User, info.Mechanism}] = info.Iterations
		}
	}
	return nil
}

func (o observer) tokens(ctx context.Context) error {
	request := &kmsg.DescribeDelegationTokenRequest{Version: 3}
	r, err := adminapi.Call[*kmsg.DescribeDelegationTokenResponse](ctx, o.access, o.address, request)
	if r == nil {
		return err
	}
	o.view.Fixed["the delegation tokens"] = fmt.Sprint(len(r.TokenDetails)) // an error means that they are disabled
	return nil
}

func (o observer) quorum(ctx context.Context) error {
	features, err := o.access.Features(ctx, o.address)
	if err != nil {
		return err
	}
	o.view.Fixed["the feature levels"] = fmt.Sprint(features.Finalised)
	if o.id != o.ids[0] { // each broker would forward the request to the same controller
		return nil
	}
	quorum, err := o.access.DescribeQuorum(ctx, o.address)
	var voters []int32
	for _, v := range quorum.Voters {
		voters = append(voters, v.ID)
	}
	o.view.Fixed["the voters"] = fmt.Sprint(voters)
	return err
}
