package franz

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// hedgeDelay is the time between the copies of a request.
	hedgeDelay = 200 * time.Millisecond
	// copiesMax allows for kgo choosing one broker three times in a row, once as a seed.
	copiesMax = 4
)

// hedge sends further copies of an idempotent request while there is no response, and returns the
// first result. The copies are shallow, since kgo only sets their version.
//
// kgo asks the brokers for metadata in turn, also to find the leaders and topic IDs for a request.
// Any silent broker would therefore block a caller for the request timeout. The slower copies
// continue in the background, because only their timeout starts the quarantine.
func hedge[R any, P interface {
	*R
	kmsg.Request
}](t transport, request P) (kmsg.Response, error) {
	type result struct {
		response kmsg.Response
		err      error
	}
	results := make(chan result, copiesMax)
	background := transport{context.WithoutCancel(t.ctx), t.client}
	for copies := 0; !t.Ended(); copies++ {
		if copies < copiesMax {
			copied := *request
			go func() {
				response, err := background.route(P(&copied))
				results <- result{response, err}
			}()
		}
		select {
		case r := <-results:
			return r.response, r.err
		case <-t.ctx.Done():
		case <-time.After(hedgeDelay):
		}
	}
	return nil, t.ctx.Err()
}
