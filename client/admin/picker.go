package admin

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// pickStagger is how long Pick waits for a broker before it also tries the next broker.
	pickStagger = 150 * time.Millisecond
	// pingTimeout bounds a ping, which may continue after Pick has returned.
	pingTimeout = 30 * time.Second
)

// BrokerPicker selects a broker for requests that any broker can serve, because kgo might choose a
// hung broker. It reuses a broker for as long as it responds, so that the caller never sees older
// metadata than before. The zero value is ready for concurrent use with one client.
type BrokerPicker struct{ last atomic.Pointer[kgo.Broker] }

// Prefer makes a broker the first choice.
func (p *BrokerPicker) Prefer(broker *kgo.Broker) { p.last.Store(broker) }

// Pick returns a broker that has just responded.
func (p *BrokerPicker) Pick(ctx context.Context, client *kgo.Client) (kmsg.Requestor, error) {
	const op = "reach a broker"
	candidates := append(client.DiscoveredBrokers(), client.SeedBrokers()...)
	if last := p.last.Load(); last != nil {
		candidates = append([]*kgo.Broker{last}, candidates...)
	}
	type result struct {
		broker *kgo.Broker
		err    error
	}
	results := make(chan result, len(candidates))
	var failure error
	for remaining := len(candidates); remaining > 0; {
		if len(candidates) > 0 {
			go func(b *kgo.Broker) { results <- result{b, ping(client, b)} }(candidates[0])
			candidates = candidates[1:]
		}
		select {
		case r := <-results:
			if r.err == nil {
				p.Prefer(r.broker)
				return retryingBroker{r.broker}, nil
			}
			failure, remaining = cmp.Or(failure, r.err), remaining-1
		case <-time.After(pickStagger):
		case <-ctx.Done():
			return nil, wrap(op, ctx.Err())
		}
	}
	return nil, wrap(op, failure)
}

// ping checks that a broker responds to a Metadata request. It does not use the context of Pick's
// caller, because cancelling a request closes the connection, which other requests share.
func ping(client *kgo.Client, broker *kgo.Broker) error {
	ctx, cancel := context.WithTimeout(client.Context(), pingTimeout)
	defer cancel()
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = []kmsg.MetadataRequestTopic{} // nil would list every topic
	response, err := q.RequestWith(ctx, broker)
	if err == nil && len(response.Brokers) != len(client.DiscoveredBrokers()) {
		client.ForceMetadataRefresh() // a direct request does not update the client's metadata
	}
	return err
}

// retryingBroker repeats a request after a connection failure.
type retryingBroker struct{ broker *kgo.Broker }

func (b retryingBroker) Request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	return b.broker.RetriableRequest(ctx, q)
}

// AnyBroker sends each request to a responding broker. The client itself uses all brokers in turn,
// so a command that makes several requests would always wait for a hung one.
func AnyBroker(client *kgo.Client) kmsg.Requestor { return &anyBroker{client: client} }

type anyBroker struct {
	client *kgo.Client
	picker BrokerPicker
}

// Request implements kmsg.Requestor.
func (a *anyBroker) Request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	broker, err := a.picker.Pick(ctx, a.client)
	if err != nil {
		return nil, err
	}
	return broker.Request(ctx, q)
}
