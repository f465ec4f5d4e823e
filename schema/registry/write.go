package registry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
	"odradek/schema/registry/instance"
)

// requestsMax bounds the requests in one transaction.
const requestsMax = 256

// queued is a request to the writer.
type queued struct {
	instance.Request
	done chan struct{}
}

// write first decides on the caller's goroutine. A request that fails or changes nothing then needs
// no transaction, and the others have their schemas parsed before they hold up other writers.
func (k *cluster) write(ctx context.Context, decide change) error {
	s, err := k.current(ctx)
	if err != nil {
		return err
	}
	if records, err := decide(s); err != nil || len(records) == 0 {
		return err
	}
	q := &queued{done: make(chan struct{}),
		Request: instance.Request{Decide: decide, Abandoned: func() bool { return ctx.Err() != nil }}}
	if !submit(ctx, k, k.writes, q, q.done) {
		return k.interrupted(
			fmt.Sprintf("write topic %q (the change may have taken effect)", k.config.Topic))
	}
	return q.Err
}

// runWriter puts all waiting requests into one transaction.
func (k *cluster) runWriter(g gateway.Gateway) {
	writer := instance.NewWriter(g, k, k.config)
	defer writer.Close()
	log := failureLog{logger: k.config.Logger, message: "cannot change the schemas"}
	declared := false
	for {
		if s := k.snapshot.Load(); !declared && s != nil && !s.Foreign {
			k.declareState(g)
			declared = true
		}
		select {
		case <-k.ctx.Done():
			return
		case <-time.After(k.config.Timeout / 10):
			if k.failure.Load() == nil {
				if err := writer.Maintain(k.snapshot.Load()); k.ctx.Err() == nil {
					log.note(err)
				}
			}
		case first := <-k.writes:
			batch := drain(k.writes, first, requestsMax)
			requests := make([]*instance.Request, len(batch))
			for i, q := range batch {
				requests[i] = &q.Request
			}
			writer.Write(requests)
			for _, q := range batch {
				close(q.done)
			}
		}
	}
}

// declareState has the brokers back up the topics, even if this registry has not created them.
func (k *cluster) declareState(g gateway.Gateway) {
	declarer, ok := g.(interface {
		DeclareState(string, statetopic.Kind) error
	})
	if !ok {
		return
	}
	err := errors.Join(declarer.DeclareState(k.config.Topic, statetopic.Schemas),
		declarer.DeclareState(k.config.Topic+instance.IDsSuffix, statetopic.SchemaIDs))
	if err != nil && k.ctx.Err() == nil {
		k.config.Logger.Warn("the schemas may not be backed up to remote storage", "error", err)
	}
}
