package broker

import (
	"odradek/core/log"
	"odradek/core/task"
)

// concurrentClosesMax limits the logs that a shard closes concurrently.
const concurrentClosesMax = 128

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

// stopAll stops all shards. If all close cleanly, the Kafka-format files hold all data: the
// journals are removed, and Apache Kafka can start on the directory. After any failure the next
// startup runs crash recovery, which loses nothing.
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

// stopResult is the result of stopping one shard.
type stopResult struct {
	logs []log.Left
	// clean is set if the shard had finished startup and closed all its logs without a failure.
	clean bool
}

// stopServing runs on every shard before any shard releases its partitions, after which a response
// could be incomplete. See session.Server.BeginTask.
func (s *Shard) stopServing() {
	s.ctx.Stopping = true
	s.sessions.CloseListeners()
}

func (s *Shard) stop(t *task.Task) (end stopResult) {
	if s.store.Journal == nil {
		return end // startup has not opened the journal yet
	}
	// Wait until no task opens or writes a log.
	s.finishApplying(t)
	metadata := s.cluster.FinishMetadata(t)
	logs := s.partitions.RetireAll()
	if metadata != nil {
		logs = append(logs, metadata)
	}
	end.clean = s.ctx.Serving && s.partitions.HostsAll()
	end.logs = make([]log.Left, len(logs))
	// Closing a log writes files, so closing thousands sequentially would take too long.
	task.Each(t, "close a log", len(logs), concurrentClosesMax, func(t *task.Task, i int) {
		// The next startup recovers from a journal failure.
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
