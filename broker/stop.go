package broker

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/replica/storage"
)

// abortTimeout limits how long a failed startup tries to close the log directories, which can block
// on a full disk.
const abortTimeout = 30 * time.Second

// Stop shuts the node down: it stops serving and closes every log and journal. It then calls done
// on this shard, with clean set if everything was closed and the clean shutdown was recorded.
// Otherwise the next startup runs crash recovery.
//
// Call Stop on shard 0, between tasks. Further calls do nothing, because two concurrent shutdowns
// could deadlock on the shards' partitions.
func (s *Shard) Stop(done func(clean bool)) {
	if s.stopRequested {
		return
	}
	s.stopRequested = true
	s.ctx.World.Loop.Spawn(stopTask, func(t *task.Task) { done(s.stopAll(t)) })
}

// abort implements shard.Context.Abort. It halts the node. If the node is still starting and has
// opened its journals, abort first closes the log directories, unless reason is an I/O error.
func (s *Shard) abort(reason error) {
	w := s.ctx.World
	switch {
	case s.startupAborted:
	case s.ctx.Serving || !s.store.HasJournals() || errors.Is(reason, env.ErrIO):
		w.Halt(reason)
	default:
		s.startupAborted = true
		timeout := w.Loop.NewTimer(func() { w.Halt(reason) })
		timeout.Set(w.Loop.Now().Plus(abortTimeout))
		s.Stop(func(bool) { w.Halt(reason) })
	}
}

// stopAll stops all shards, even if startup has not finished. If they all close cleanly, the
// Kafka-format files hold all data, so the journals are removed and Apache Kafka can start on the
// directory. Otherwise the next startup runs crash recovery, which loses no data.
//
// Starting and stopping a node therefore cleans up after a crash even without a quorum. The
// metadata log keeps what the node has replicated meanwhile.
func (s *Shard) stopAll(t *task.Task) (clean bool) {
	s.cluster.Leave(t)
	s.shards.OnAll(t, "stop serving", func(_ *task.Task, other *Shard) {
		other.stopServing()
	})
	s.store.AwaitSetup(t)
	closed := make([][]storage.Closed, s.ctx.World.Shards.Count())
	begun := s.store.HasJournals()
	s.shards.OnAll(t, "stop", func(t *task.Task, other *Shard) {
		if begun {
			closed[other.ctx.Index()] = other.stop(t)
		}
	})
	return begun && s.partitions.StoreWatermarks(t) == nil &&
		s.store.Finalize(t, closed, s.cluster.ShutdownEpoch()) && s.ctx.Serving
}

// stopServing closes the listeners. It runs on every shard before any shard releases its
// partitions, because a response built while partitions are being released could be incomplete. See
// session.Server.BeginTask.
func (s *Shard) stopServing() {
	s.ctx.Stopping = true
	s.sessions.CloseListeners()
}

// stop closes the shard's logs and journals. It returns nil if one of the shard's logs could not be
// opened. The journal must then be kept, because it has the only copy of that log's state.
func (s *Shard) stop(t *task.Task) []storage.Closed {
	// Wait until no task opens or writes a log.
	s.store.AwaitChanges(t)
	s.finishApplying(t)
	s.cluster.FinishMetadata(t)
	s.tiering.Close()
	closed := s.store.CloseLogs(t, s.partitions.RetireAll())
	if s.ctx.Serving && !s.partitions.HostsAll() {
		return nil
	}
	return closed
}
