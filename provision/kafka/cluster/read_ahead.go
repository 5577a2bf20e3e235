package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// A view takes three steps: choose a broker, request its metadata, and request the settings of those topics. The
// broker and the topics rarely change between two views, so the last two steps are sent ahead, concurrently with the
// first. Their responses count only if that assumption was right. No response is ever used for a later view.

const (
	// aheadTimeout limits the delay that a frozen broker adds to a view.
	aheadTimeout = time.Second
	// maxAheadAge is how long the responses remain valid while the choice of the broker is pending.
	maxAheadAge = 250 * time.Millisecond
)

// source is a broker that has provided a view, and the sorted topics of that view.
type source struct {
	id      int32
	address string
	topics  []string
}

// rememberSource does nothing if each concurrent request would need a new connection. It also ignores a view without
// topics, which needs [checkMetadataLoaded].
func (a *Admin) rememberSource(b *sarama.Broker, v View) {
	_, reuses := a.access.Dialer.(adminapi.BrokerDialer)
	topics := v.TopicNames()
	if reuses && !a.restricted && len(topics) > 0 {
		a.lastSource.Store(&source{id: b.ID(), address: b.Addr(), topics: topics})
	}
}

// earlyView is a view that is requested before its broker has been chosen.
type earlyView struct {
	source *source
	cancel context.CancelFunc
	// done is closed once the fields below are set.
	done    chan struct{}
	view    View
	err     error
	expires time.Time
}

// readAhead starts to request a view from a source, unless that is nil.
func (a *Admin) readAhead(ctx context.Context, from *source) *earlyView {
	ctx, cancel := timeout.Limit(ctx, aheadTimeout)
	early := &earlyView{source: from, cancel: cancel, done: make(chan struct{})}
	if from == nil {
		return early
	}
	go func() {
		defer close(early.done)
		early.view, early.err = a.viewFrom(ctx, from)
		early.expires = time.Now().Add(timeout.Scaled(ctx, maxAheadAge))
	}()
	return early
}

// confirm waits for an early view, and returns its broker if the view is valid. The client must have been refreshed
// since readAhead, because a broker that is cut off does not know that it is no longer registered, or the controller.
func (a *Admin) confirm(client sarama.Client, early *earlyView) *sarama.Broker {
	if early.source == nil {
		return nil
	}
	eligible := client.Brokers()
	if !a.version.UsesKRaft() {
		controller, err := client.Controller()
		if err != nil {
			return nil
		}
		eligible = []*sarama.Broker{controller}
	}
	i := slices.IndexFunc(eligible, func(b *sarama.Broker) bool {
		return b.ID() == early.source.id && b.Addr() == early.source.address
	})
	if i < 0 {
		return nil
	}
	<-early.done
	if early.err != nil || time.Now().After(early.expires) {
		return nil
	}
	return eligible[i]
}

var errSourceChanged = errors.New("the broker's metadata has other topics, or omits the broker")

// viewFrom requests the metadata, the settings and the quorum concurrently. The view lacks [EligibleLeaders].
func (a *Admin) viewFrom(ctx context.Context, from *source) (View, error) {
	var (
		metadata                            *sarama.MetadataResponse
		settings                            []adminapi.ConfigResult
		quorum                              View
		metadataErr, settingsErr, quorumErr error
		wg                                  sync.WaitGroup
	)
	requestMetadata := func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
	}
	requestSettings := func(b *sarama.Broker) ([]adminapi.ConfigResult, error) {
		return adminapi.Settings(b, settingsQueries(from.topics, allParts)...)
	}
	wg.Go(func() { metadata, metadataErr = adminapi.WithConn(ctx, a.config(ctx), from.address, requestMetadata) })
	wg.Go(func() { settings, settingsErr = adminapi.WithConn(ctx, a.config(ctx), from.address, requestSettings) })
	wg.Go(func() { quorumErr = a.fetchQuorum(ctx, from.address, &quorum) })
	wg.Wait()
	if err := errors.Join(metadataErr, settingsErr, quorumErr); err != nil {
		return View{}, err
	}
	v := ViewOf(metadata)
	if err := v.Err(); err != nil {
		return View{}, err
	}
	if !v.Registered(from.id) || !slices.Equal(v.TopicNames(), from.topics) {
		return View{}, errSourceChanged
	}
	if quorum.Quorum != nil {
		v.Controller, v.Quorum = quorum.Controller, quorum.Quorum
	}
	err := a.reader().setSettings(&v, allParts, settings)
	return v, err
}
