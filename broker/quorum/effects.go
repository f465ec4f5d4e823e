package quorum

import (
	"errors"
	"fmt"
	"time"

	"odradek/broker/peer"
	"odradek/controller/raft"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
)

// carryOut does what the node has decided. An error is the disk's.
func (q *Quorum) carryOut(t *task.Task, effect raft.Effect) error {
	switch e := effect.(type) {
	case *raft.Save:
		return q.saveState(t, e.State)
	case *raft.Truncate:
		q.forgetVoters(e.To)
		if err := q.Log.Truncate(t, e.To); err != nil {
			return err
		}
		q.events.Put(raft.Flushed{})
	case *raft.Store:
		q.keepAlive()
		return q.store(t, e.Answer)
	case *raft.Install:
		return q.install(t, e)
	case *raft.Send:
		q.send(e)
	case *raft.Reply:
		if asked := q.questions[e.Tag]; asked != nil {
			delete(q.questions, e.Tag)
			asked.answer.Resolve(e.Answer, nil)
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

// store appends what the leader has sent.
func (q *Quorum) store(t *task.Task, answer *raft.Answer) error {
	rest := answer.Records
	for range answer.Batches {
		var b batch.Batch
		var err error
		if b, rest, err = batch.Next(rest); err != nil {
			return err
		}
		if b.NextOffset() <= q.Log.LogEndOffset() {
			continue // the disk had no room for those behind it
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

// answerPatience is how much longer than the other node may wait its answer may take.
const answerPatience = time.Second

// send sends a request to another node, and tells this one what came of it.
func (q *Quorum) send(e *raft.Send) {
	to := q.contact(e.To)
	if to == nil {
		q.events.Put(&raft.Failed{To: e.To, Request: e.Request})
		return
	}
	if _, fetches := e.Request.(*raft.Fetch); fetches {
		q.flushing = nil
	}
	q.World.Loop.SpawnUrgent("ask voter", func(t *task.Task) {
		wait := kafka.Milliseconds(q.Cluster.FetchMs)
		if fetch, is := e.Request.(*raft.Fetch); is {
			wait = fetch.MaxWait + answerPatience
		}
		_, begins := e.Request.(*raft.Begin)
		reused, deadline := to.Connected(), t.Now().Plus(wait)
		answer, err := q.exchangeChecked(t, to, e, deadline)
		if begins && reused && errors.Is(err, peer.ErrGone) && t.Now() < deadline {
			// The connection may be that of a previous process. A voter on a new disk waits only
			// briefly for this request before it founds a cluster.
			answer, err = q.exchangeChecked(t, to, e, deadline)
		}
		if err != nil {
			q.events.Put(&raft.Failed{To: e.To, Request: e.Request,
				Refused: errors.Is(err, env.ErrRefused)})
			return
		}
		q.events.Put(&raft.Answered{From: e.To, Request: e.Request, Answer: answer})
	})
}
