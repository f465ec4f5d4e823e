package worker

import (
	"context"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/connect/internal/herder"
)

// A handover moves a connector between foreground runs and workers.
//
// A source's offsets are in one place at a time. Before the source starts in a place that does not
// hold them, a claim stops and fences it in the peer that does. One transaction then copies the
// offsets, deletes the originals, and records where they went. That transaction excludes changes of
// the connector in the peer, so the peer cannot start from offsets that are leaving.
//
// Runs and workers do not share an offset topic, because the open transaction of a killed run would
// delay all its readers.
//
// A name does not identify a connector: one that uses other topics is left alone
// (handover_identity.go).
//
// A run yields to any successor. A worker's connector yields only once an operator has stopped or
// deleted it. The state of Java workers is copied, and never changed.
//
// Workers of group G take over from the runs of group G-run and of the default group. A run of
// group G-run takes over from the workers of G, and from any group that took the connector from it.
// The new owner needs the ACLs of both groups. Any other group is a separate deployment
// (handover_repeat.go).
//
// Version 0.3 moves no offsets, so all workers must be upgraded before a handover.
//
// This file starts the claims, and handover_claim.go has their steps.

// newClaim needs only the name in p.
func (w *Worker) newClaim(g gateway.Gateway, p parsed, source bool) *claim {
	claim := &claim{Gateway: g, Logger: w.config.Logger.With("connector", p.Name),
		Name: p.Name, Source: source, Own: w.config.layout(), Peers: w.config.peers(p.Name),
		OffsetFile: w.config.properties.OffsetFile, CheckImport: p.checkOffsets,
		RunSelector: w.config.runSelector(p.Name)}
	if p.Plugin.Name != "" {
		claim.Spec = p.Spec
	}
	return claim
}

// take takes a connector over, and keeps the IDs of its topics for inheritTopics.
func (w *Worker) take(claim *claim) error {
	err := claim.Take()
	if len(claim.Topics) > 0 {
		w.movedTopics.Store(claim.Name, claim.Topics)
	}
	return err
}

// inheritTopics lets the first task after a move detect recreated topics and expired offsets.
func (w *Worker) inheritTopics(t *herder.Task) {
	if topics, moved := w.movedTopics.LoadAndDelete(t.Connector); moved {
		for _, topic := range topics.([]gateway.Topic) {
			t.UseTopic(topic)
		}
	}
}

// claimForTask takes a connector over before a worker's task starts. A run does so in takeOver.
func (w *Worker) claimForTask(ctx context.Context, t *herder.Task, p parsed) error {
	if w.config.foreground {
		return nil
	}
	g, err := franz.New(ctx, w.config.Logger, w.config.ClientOptions...)
	if err != nil {
		return err
	}
	defer g.Close()
	claim := w.newClaim(g, p, t.Source)
	return retry(g, claim.Logger, claimDelayMax, func() error {
		if needed, err := claim.Needed(); err != nil {
			return err
		} else if !needed {
			return claim.RecordDestination()
		}
		if err := t.Confirm(g); err != nil {
			return err
		}
		if t.Source { // abort the predecessor's transaction, which would block reading the offsets
			producer, err := g.NewProducer(
				gateway.ProducerConfig{TransactionalID: t.TransactionalID, Timeout: offsetsTimeout})
			if err != nil {
				return err
			}
			producer.Close()
		}
		return w.take(claim)
	})
}
