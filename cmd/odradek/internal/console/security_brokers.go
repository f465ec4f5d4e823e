package console

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/console/web"
)

// anyBroker sends each request to a broker that is responding.
type anyBroker struct{ r *web.Request }

// Request implements kmsg.Requestor.
func (a anyBroker) Request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	broker, err := a.r.AnyBroker()
	if err != nil {
		return nil, err
	}
	return broker.Request(ctx, q)
}

// awaitBrokers waits until every broker has applied a change, because any of them may serve the
// next page. A broker that returns an error is skipped. The result is a sentence to append to the
// success message, which is empty unless the wait timed out.
func awaitBrokers(r *web.Request,
	applied func(context.Context, kmsg.Requestor) (bool, error)) (note string) {
	var pending atomic.Bool
	var all sync.WaitGroup
	for _, broker := range knownBrokers(r) {
		all.Go(func() {
			done := false
			r.Await(func(ctx context.Context) bool {
				visible, err := applied(ctx, broker)
				done = err == nil && visible || err != nil && ctx.Err() == nil
				return done
			})
			if !done {
				pending.Store(true)
			}
		})
	}
	if all.Wait(); pending.Load() {
		return " Some brokers have not confirmed the change yet."
	}
	return ""
}

func knownBrokers(r *web.Request) (all []kmsg.Requestor) {
	if len(r.Client().DiscoveredBrokers()) == 0 {
		if _, err := r.Admin().BrokerMetadata(r.Context()); err != nil {
			return []kmsg.Requestor{r.Client()}
		}
	}
	for _, broker := range r.Client().DiscoveredBrokers() {
		all = append(all, broker)
	}
	return all
}
