package broker

import (
	"odradek/core/log"
	"odradek/core/task"
)

// concurrentClosesMax is how many logs a shard closes at a time.
const concurrentClosesMax = 128

// Stop ends the node in good order: no more requests, every log and journal
// closed as after a clean shutdown. Then done is called, on this shard, and told
// whether all could be closed and marked so; if not, the next start recovers as
// after a crash. It is called on shard 0, between tasks. Called again, it does nothing: of two
// stops at a time, each could keep the partitions of one shard from the other.
func (s *Shard) Stop(done func(clean bool)) {
	if s.stopRequested {
		return
	}
	s.stopRequested = true
	s.ctx.World.Loop.Spawn(stopTask, func(t *task.Task) { done(s.stopAll(t)) })
}

// stopAll stops all shards. If each could close all it has, Kafka's files hold
// everything then, and the directory is put away: there are no journals any more, and
// Kafka itself may be the next to start. If not, or if that can't be written, the next
// start takes it for a crash, which loses nothing.
func (s *Shard) stopAll(t *task.Task) (clean bool) {
	s.cluster.Leave(t)
	s.shards.OnAll(t, "stop serving", func(_ *task.Task, other *Shard) {
		other.stopServing()
	})
	ends := make([]stopResult, s.ctx.World.Shards.Count())
	s.shards.OnAll(t, "stop", func(t *task.Task, other *Shard) {
		ends[other.ctx.Index()] = other.stop(t)
	})
	if s.partitions.StoreWatermarks(t) != nil {
		return false
	}
	var logs []log.Left
	for _, end := range ends {
		if !end.clean {
			return false
		}
		logs = append(logs, end.logs...)
	}
	return s.store.MarkCleanShutdown(t, append(logs, s.store.Recovered.LeftMissing(logs)...)) == nil
}

// stopResult is how a shard's part in a stop went.
type stopResult struct {
	logs []log.Left
	// clean is set when all that there was is closed: no log has failed while the shard
	// served, and it had got so far as to serve.
	clean bool
}

// stopServing is done on every shard before one of them gives anything up: from then on an answer
// could leave out what other shards have had. See BeginTask.
func (s *Shard) stopServing() {
	s.ctx.Stopping = true
	s.sessions.CloseListeners()
}

func (s *Shard) stop(t *task.Task) (end stopResult) {
	if s.store.Journal == nil {
		return end // it stops before it has started
	}
	// The logs are closed when nobody opens or writes one any more.
	s.finishApplying(t)
	metadata := s.cluster.FinishMetadata(t)
	logs := s.partitions.RetireAll()
	if metadata != nil {
		logs = append(logs, metadata)
	}
	end.clean = s.ctx.Serving && s.partitions.HostsAll()
	end.logs = make([]log.Left, len(logs))
	// Each writes files of its own: one after the other, thousands of them took longer than a stop
	// may.
	task.Each(t, "close a log", len(logs), concurrentClosesMax, func(t *task.Task, i int) {
		// The journal's failure is what the start after this one recovers from.
		err := logs[i].Close(t)
		left, ok := logs[i].Left()
		end.clean = end.clean && err == nil && ok
		end.logs[i] = left
	})
	if s.store.Journal.Close(t) != nil {
		end.clean = false // as above
	}
	return end
}
