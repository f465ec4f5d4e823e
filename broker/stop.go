package broker

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// closesAtATime is how many logs a shard closes at a time.
const closesAtATime = 128

// Stop ends the node in good order: no more requests, every log and journal
// closed as after a clean shutdown. Then done is called, on this shard, and told
// whether all could be closed and marked so; if not, the next start recovers as
// after a crash. It is called on shard 0, between tasks. Called again, it does nothing: of two
// stops at a time, each could keep the partitions of one shard from the other.
func (s *Shard) Stop(done func(clean bool)) {
	if s.stopAsked {
		return
	}
	s.stopAsked = true
	s.world.Loop.Spawn(stopTask, func(t *task.Task) { done(s.stopAll(t)) })
}

// stopAll stops all shards. If each could close all it has, Kafka's files hold
// everything then, and the directory is put away: there are no journals any more, and
// Kafka itself may be the next to start. If not, or if that can't be written, the next
// start takes it for a crash, which loses nothing.
func (s *Shard) stopAll(t *task.Task) (clean bool) {
	s.leaveCluster(t)
	s.onEach(t, s.everywhere(), "stop serving", func(_ *task.Task, other *Shard) {
		other.stopServing()
	})
	ends := make([]shardEnd, s.world.Shards.Count())
	s.onEach(t, s.everywhere(), "stop", func(t *task.Task, other *Shard) {
		ends[other.index()] = other.stop(t)
	})
	if s.storeWatermarks(t) != nil {
		return false
	}
	var logs []log.Left
	for _, end := range ends {
		if !end.clean {
			return false
		}
		logs = append(logs, end.logs...)
	}
	return s.putAway(t, append(logs, s.found.LeftMissing(logs)...)) == nil
}

// putAway leaves the log directory for whoever starts on it next.
func (s *Shard) putAway(t *task.Task, logs []log.Left) error {
	err := log.PutAway(t, s.world.Disk, s.journal.Run(), s.brokerEpoch(), logs)
	if err == nil {
		s.world.Trace.Event("stopped cleanly", "", int64(len(logs)), 0)
	}
	return err
}

// shardEnd is how a shard's part in a stop went.
type shardEnd struct {
	logs []log.Left
	// clean is set when all that there was is closed: no log has failed while the shard
	// served, and it had got so far as to serve.
	clean bool
}

// stopServing is done on every shard before one of them gives anything up: from then on an answer
// could leave out what other shards have had. See beginTask.
func (s *Shard) stopServing() {
	s.stopping = true
	for _, l := range s.listeners {
		l.Close()
	}
}

func (s *Shard) stop(t *task.Task) (end shardEnd) {
	if s.logs == nil {
		return end // it stops before it has started
	}
	// The logs are closed when nobody opens or writes one any more.
	s.finishApplying(t)
	if s.metadataSnapshots != nil {
		s.metadataSnapshots.finish(t)
	}
	var logs []*log.Log
	for _, host := range s.inOrder() {
		s.leaderEnds(host)
	}
	for _, host := range s.inOrder() {
		host.retired = true
		logs = append(logs, host.Log)
	}
	s.hostOrder.moves++
	if s.metadataLog != nil {
		logs = append(logs, s.metadataLog.leader.Log)
	}
	end.clean = s.serving && s.hostsAll()
	end.logs = make([]log.Left, len(logs))
	// Each writes files of its own: one after the other, thousands of them took longer than a stop
	// may.
	task.Each(t, "close a log", len(logs), closesAtATime, func(t *task.Task, i int) {
		// The journal's failure is what the start after this one recovers from.
		err := logs[i].Close(t)
		left, ok := logs[i].Left()
		end.clean = end.clean && err == nil && ok
		end.logs[i] = left
	})
	if s.journal != nil && s.journal.Close(t) != nil {
		end.clean = false // as above
	}
	return end
}

// hostsAll reports whether the shard has every partition that is its own, but for those whose
// directories are missing. One that was offline for want of room may have been opened since.
func (s *Shard) hostsAll() bool {
	for topic := range s.image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if s.hasReplica(id, p) && s.hosts[id] == nil && !slices.Contains(s.found.Missing, id) {
				return false
			}
		}
	}
	return true
}
