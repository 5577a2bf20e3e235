package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/remote/timeout"
)

const (
	// maxPlaceholders keeps a request far below the controller's limit of 10,000 records.
	maxPlaceholders = 100
	// propagationTimeout limits the wait for the brokers to see a placeholder's creation or deletion.
	propagationTimeout = 10 * time.Second
	// sizeLimitKey is set to 0, so that a placeholder rejects writes.
	sizeLimitKey = "max.message.bytes"
)

// ErrPlaceholdersMayRemain means that a request failed after it may have created placeholders, or that their deletion failed.
var ErrPlaceholdersMayRemain = errors.New("placeholder topics may remain")

// ClearDeleted removes the leftovers of deleted topics from all nodes. Kafka changes settings only for existing topics, so it
// creates each topic as a placeholder, unsets the keys and deletes it again. refused has an error for each placeholder that the
// controller does not allow. If a client has just created one of the topics, the error is sarama.ErrTopicAlreadyExists.
func (a *Admin) ClearDeleted(ctx context.Context, v View, found []leftover.Setting) (refused []error, err error) {
	configs := map[string]map[string]string{}
	for _, s := range found {
		if !s.Deleted {
			continue
		} else if configs[s.Topic] == nil {
			configs[s.Topic] = map[string]string{}
		}
		configs[s.Topic][s.Key] = a.builtInDefault(s)
		configs[s.Topic][sizeLimitKey] = "0"
	}
	for topics := range slices.Chunk(slices.Sorted(maps.Keys(configs)), maxPlaceholders) {
		if ctx.Err() != nil {
			return refused, context.Cause(ctx)
		}
		p := placeholders{Admin: a, brokers: v.Brokers, configs: configs, ids: map[string][16]byte{}}
		ctx := context.WithoutCancel(ctx) // an interrupt must not leave placeholders behind
		rejected, err := p.create(ctx, topics)
		if refused = append(refused, rejected...); len(p.ids) > 0 {
			rejected, failed := p.remove(ctx)
			refused, err = append(refused, rejected...), errors.Join(err, failed)
		}
		if err != nil {
			return refused, err
		}
	}
	return refused, nil
}

// placeholders is a batch of temporary topics.
type placeholders struct {
	*Admin
	brokers map[int32]string
	configs map[string]map[string]string
	// ids has the topics that were created. They are deleted by ID, which cannot affect a client's topic of the same name.
	ids map[string][16]byte
}

func (p placeholders) create(ctx context.Context, topics []string) (refused []error, _ error) {
	request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: int32(requestTimeout.Milliseconds())}
	for _, name := range topics {
		t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
		for key, value := range p.configs[name] {
			t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
		}
		request.Topics = append(request.Topics, t)
	}
	response, err := callController[*kmsg.CreateTopicsResponse](ctx, p.Admin, "creating placeholder topics", request)
	if err != nil {
		return nil, fmt.Errorf("%w (%v): %w", ErrPlaceholdersMayRemain, topics, err)
	}
	var errs []error
	for _, t := range response.Topics {
		err := adminapi.ResponseError(t.ErrorCode, t.ErrorMessage)
		switch described := fmt.Errorf("creating a placeholder for deleted topic %s: %w", t.Topic, err); sarama.KError(t.ErrorCode) {
		case sarama.ErrNoError:
			p.ids[t.Topic] = t.TopicID
		case sarama.ErrRequestTimedOut:
			errs = append(errs, fmt.Errorf("%w: %w", ErrPlaceholdersMayRemain, described))
		case sarama.ErrTopicAlreadyExists, sarama.ErrNotController:
			errs = append(errs, described)
		default:
			refused = append(refused, described)
		}
	}
	return refused, errors.Join(errs...)
}

func (p placeholders) remove(ctx context.Context) (refused []error, _ error) {
	changes := map[adminapi.Subject]adminapi.Change{}
	request := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: int32(requestTimeout.Milliseconds())}
	for name, id := range p.ids {
		changes[adminapi.Topic(name)] = adminapi.Change{Unset: slices.Sorted(maps.Keys(p.configs[name]))}
		request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: id})
	}
	p.await(ctx, true) // otherwise, a broker that lacks them later may not have seen them yet
	unsetErr := complete(ctx, func(ctx context.Context) (err error) {
		refused, err = p.unset(ctx, changes)
		return err
	})
	if unsetErr != nil || len(refused) > 0 { // these placeholders would reject the writes to a later topic
		for subject := range changes {
			_ = p.alterTopic(ctx, subject.Name, adminapi.Change{Unset: []string{sizeLimitKey}})
		}
	}
	if err := complete(ctx, func(ctx context.Context) error { return p.delete(ctx, request) }); err != nil {
		return refused, fmt.Errorf("%w (%v): %w", ErrPlaceholdersMayRemain, slices.Sorted(maps.Keys(p.ids)), err)
	}
	p.await(ctx, false)
	return refused, unsetErr
}

func (p placeholders) unset(ctx context.Context, changes map[adminapi.Subject]adminapi.Change) ([]error, error) {
	return query(ctx, p.Admin, "clearing the settings of placeholder topics", func(client sarama.Client, _ sarama.ClusterAdmin) ([]error, error) {
		b, err := client.Controller()
		if err != nil {
			return nil, err
		}
		refused, err := adminapi.AlterAll(b, changes, false)
		if i := slices.IndexFunc(refused, controllerUnresponsive); i >= 0 {
			err = refused[i]
		}
		return refused, err
	})
}

func (p placeholders) delete(ctx context.Context, request *kmsg.DeleteTopicsRequest) error {
	response, err := callController[*kmsg.DeleteTopicsResponse](ctx, p.Admin, "deleting placeholder topics", request)
	if err != nil {
		return err
	}
	const unknownTopicID = 100
	for _, t := range response.Topics {
		if t.ErrorCode != unknownTopicID {
			err = errors.Join(err, adminapi.ResponseError(t.ErrorCode, t.ErrorMessage))
		}
	}
	return err
}

// await waits until all brokers that respond have the placeholders, or none has. The requests do not depend on that, but the
// caller's next view of the cluster must not contain a placeholder.
func (p placeholders) await(ctx context.Context, exist bool) {
	errLagging := errors.New("a broker has not applied the change yet")
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, propagationTimeout), func(ctx context.Context) error {
		described, err := p.describeOnAll(ctx, p.brokers, slices.Sorted(maps.Keys(p.ids)))
		for _, on := range described {
			if exist && len(on) < len(p.brokers) && err == nil || !exist && len(on) > 0 {
				return errLagging
			}
		}
		return nil
	}, nil)
}

// callController sends a request to a broker that forwards it to the controller.
func callController[R kmsg.Response](ctx context.Context, a *Admin, what string, request kmsg.Request) (R, error) {
	return query(ctx, a, what, func(client sarama.Client, _ sarama.ClusterAdmin) (none R, _ error) {
		b, err := client.Controller()
		if err != nil {
			return none, err
		}
		return adminapi.Call[R](ctx, a.access, b.Addr(), request)
	})
}
