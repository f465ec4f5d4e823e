package quorum

import (
	"errors"
	"fmt"
	"time"

	"odradek/controller/raft"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/task"
)

// execute performs one effect of the Raft node. It returns only disk errors.
func (q *Quorum) execute(t *task.Task, effect raft.Effect) error {
	switch e := effect.(type) {
	case *raft.Save:
		return q.saveState(t, e.State)
	case *raft.Truncate:
		q.truncateVoters(e.To)
		if err := q.Log.Truncate(t, e.To); err != nil {
			return err
		}
		q.events.Put(raft.Flushed{})
	case *raft.Store:
		q.keepAlive()
		return q.store(t, e.Response)
	case *raft.Install:
		return q.install(t, e)
	case *raft.Send:
		q.send(e)
	case *raft.Reply:
		if pending := q.pending[e.Tag]; pending != nil {
			delete(q.pending, e.Tag)
			pending.response.Resolve(e.Response, nil)
		}
	case *raft.Lead:
		q.Log.BeginEpoch(e.Epoch)
		if err := q.Machine.Leads(t, e.Epoch); err != nil {
			return err
		}
		q.Appended(e.Epoch)
	case *raft.Reject:
		if !q.stopIfAheadOfFork(e.Leader) {
			q.logRejected(e.Leader, e.Reason)
		}
	case *raft.Cede:
		q.Machine.Ceded(e.Epoch)
	case *raft.Commit:
		q.Machine.Committed(e.HighWatermark)
	case *raft.AppendVoters:
		q.appendVoters(e)
	default:
		assert.Unreachable("every effect type is handled")
	}
	return nil
}

// store appends the batches of a Fetch response to the log.
func (q *Quorum) store(t *task.Task, response *raft.Response) error {
	rest := response.Records
	for range response.Batches {
		var b batch.Batch
		var err error
		if b, rest, err = batch.Next(rest); err != nil {
			return err
		}
		if b.NextOffset() <= q.Log.LogEndOffset() {
			continue // appended by an earlier attempt, before the disk filled up
		}
		for err = journal.ErrCongested; errors.Is(err, journal.ErrCongested); {
			if err = q.Journal.AwaitReady(t, len(b), kafka.Never); err == nil {
				err = q.Log.AppendFetched(b)
			}
		}
		if err != nil {
			return fmt.Errorf("append records from the quorum leader: %w", err)
		}
		if voters, err := VotersIn(b); err != nil {
			return err
		} else if voters != nil {
			q.VotersAppended(b.BaseOffset(), voters)
		}
	}
	return nil
}

// responseGrace is the time allowed for a Fetch response beyond the request's maximum wait.
const responseGrace = time.Second

// send sends a request in a new task, and queues the outcome as an event for the Raft node.
func (q *Quorum) send(e *raft.Send) {
	to := q.contact(e.To)
	if to == nil {
		q.events.Put(&raft.Failed{To: e.To, Request: e.Request})
		return
	}
	if _, fetches := e.Request.(*raft.Fetch); fetches && e.To == q.node.State().Leader {
		q.flushing = nil
	}
	q.World.Loop.SpawnUrgent("ask voter", func(t *task.Task) {
		wait := kafka.Milliseconds(q.Cluster.FetchMs)
		if fetch, is := e.Request.(*raft.Fetch); is {
			wait = fetch.MaxWait + responseGrace
		}
		_, begins := e.Request.(*raft.Begin)
		reused, deadline := to.Connected(), t.Now().Plus(wait)
		response, err := q.exchangeChecked(t, to, e, deadline)
		if begins && reused && errors.Is(err, peer.ErrGone) && t.Now() < deadline {
			// The reused connection may be stale because the voter has restarted, so retry at once on a new
			// one. A voter on a new disk waits only briefly for BeginQuorumEpoch before it bootstraps its
			// own cluster.
			response, err = q.exchangeChecked(t, to, e, deadline)
		}
		if err != nil {
			q.events.Put(&raft.Failed{To: e.To, Request: e.Request,
				Refused: errors.Is(err, env.ErrRefused)})
			return
		}
		q.events.Put(&raft.ResponseReceived{From: e.To, Request: e.Request, Response: response})
	})
}
