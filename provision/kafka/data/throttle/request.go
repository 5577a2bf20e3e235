package throttle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// requestTimeout bounds a request to one broker, including the connection over SSH.
	requestTimeout = 6 * time.Second
	// maxSources is the number of brokers that are queried for the configs that all of them have.
	maxSources = 3
)

// Read returns the current values for one of the [Groups]. The result has no entry for a topic that does not exist.
func Read(ctx context.Context, c Cluster, group []Throttle) (Values, error) {
	v, err := c.View(ctx)
	if err != nil {
		return nil, err
	}
	addresses, err := recipients(v, group[0].recipient())
	if err != nil {
		return nil, err
	}
	queries := queriesFor(v, group)
	results, errs := parallel.First(addresses[:min(len(addresses), maxSources)], func(address string) ([]adminapi.ConfigResult, error) {
		return send(ctx, c, address, func(b *sarama.Broker) ([]adminapi.ConfigResult, error) { return adminapi.Settings(b, queries...) })
	})
	values := Values{}
	for _, r := range results {
		if r.Err == nil {
			values[r.Subject] = r.Overrides()
		} else if !errors.Is(r.Err, sarama.ErrUnknownTopicOrPartition) {
			errs = append(errs, r.Err)
		}
	}
	return values, errors.Join(errs...)
}

// queriesFor returns one query for each subject that exists.
func queriesFor(v cluster.View, group []Throttle) (queries []adminapi.ConfigQuery) {
	for _, t := range group {
		if _, exists := v.Topics[t.Topic]; t.Topic != "" && !exists {
			continue
		}
		if i := slices.IndexFunc(queries, func(q adminapi.ConfigQuery) bool { return q.Subject == t.subject() }); i >= 0 {
			queries[i].Names = append(queries[i].Names, t.Name)
		} else {
			queries = append(queries, adminapi.ConfigQuery{Subject: t.subject(), Names: []string{t.Name}})
		}
	}
	return queries
}

// write sets the configs of one group to the given values, and deletes those whose value is empty.
func write(ctx context.Context, c Cluster, group []Throttle, value func(Throttle) string) error {
	v, err := c.View(ctx)
	if err != nil {
		return err
	}
	addresses, err := recipients(v, group[0].recipient())
	if err != nil {
		return err
	}
	changes := map[adminapi.Subject]adminapi.Change{}
	for _, t := range group {
		change, known := changes[t.subject()]
		if !known {
			change.Set = map[string]string{}
		}
		if text := value(t); text != "" {
			change.Set[t.Name] = text
		} else {
			change.Unset = append(change.Unset, t.Name)
		}
		changes[t.subject()] = change
	}
	refusals, err := send(ctx, c, addresses[0], func(b *sarama.Broker) ([]error, error) { return adminapi.AlterAll(b, changes, false) })
	refusals = slices.DeleteFunc(refusals, func(err error) bool { return errors.Is(err, sarama.ErrUnknownTopicOrPartition) })
	if len(refusals) > 0 {
		return refusals[0]
	}
	return err
}

// recipients returns the address of a broker. For AllBrokers, it returns those of all brokers, beginning with the controller.
func recipients(v cluster.View, id int32) (addresses []string, err error) {
	if address, registered := v.Brokers[id]; registered {
		return []string{address}, nil
	}
	if id != AllBrokers {
		return nil, fmt.Errorf("broker %d is not registered", id)
	}
	if address, registered := v.Brokers[v.Controller]; registered {
		addresses = []string{address}
	}
	for _, other := range slices.Sorted(maps.Keys(v.Brokers)) {
		if other != v.Controller {
			addresses = append(addresses, v.Brokers[other])
		}
	}
	if len(addresses) == 0 {
		return nil, errors.New("the metadata lists no brokers")
	}
	return addresses, nil
}

func send[T any](ctx context.Context, c Cluster, address string, request func(*sarama.Broker) (T, error)) (T, error) {
	ctx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	response, err := adminapi.WithConn(ctx, c.Access().Config(ctx), address, request)
	if err != nil {
		err = fmt.Errorf("broker at %s: %w", address, err)
	}
	return response, err
}
