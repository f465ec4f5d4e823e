package broker

import (
	"slices"
	"strconv"

	"odradek/broker/stats"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"
)

// throttledClientsMax bounds the throttled clients that a shard reports by name.
const throttledClientsMax = 1000

// Snapshots collects the metrics of all shards, and then calls done. It is called on the thread
// of shard 0, of a node that has metrics.listener set.
func (s *Shard) Snapshots(done func([]stats.Snapshot)) {
	s.world.Loop.Spawn("metrics", func(t *task.Task) {
		all := make([]stats.Snapshot, s.world.Shards.Count())
		s.onEach(t, s.everywhere(), "metrics", func(t *task.Task, shard *Shard) {
			into := &all[shard.index()]
			shard.counters.requests.AddTo(into)
			shard.counters.traffic.AddTo(into)
			shard.snapshotConnections(into)
			shard.snapshotQuotas(into)
			if shard.serving {
				shard.snapshotTopics(t, into)
				shard.snapshotJournal(into)
				shard.snapshotIntegrity(into)
			}
		})
		s.snapshotCluster(t, &all[0])
		done(all)
	})
}

func (s *Shard) snapshotCluster(t *task.Task, into *stats.Snapshot) {
	s.counters.changes.AddTo(into)
	if q := s.quorum; q != nil {
		into.Add(int64(q.Leader()), "kafka_server_raftmetrics_current_leader")
		into.Add(stats.One(q.HasLeader()), "odradek_quorum_has_leader")
		into.Add(int64(q.Epoch()), "kafka_server_raftmetrics_current_epoch")
		into.Add(int64(q.HighWatermark()), "kafka_server_raftmetrics_high_watermark")
	}
	img, controls := s.image, s.controller != nil
	s.world.Beside(t, func() { into.AddCluster(img, controls) })
}

func (s *Shard) snapshotTopics(t *task.Task, into *stats.Snapshot) {
	var replicas, offline, leaders, under, underMin, atMin, moving, seen int64
	for topic := range s.image.Topics() {
		if route := s.routes.byID[topic.ID]; route != nil {
			route.traffic.AddTo(into, "topic", topic.Name)
		}
		for i, p := range topic.Partitions() {
			if seen++; seen%hostsPerTurn == 0 {
				t.Yield()
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !s.hasReplica(id, p) {
				continue
			}
			replicas++
			host := s.hosts[id]
			if host == nil || host.Log.Failed() != nil {
				offline++
				continue
			}
			into.Add(host.Log.SizeBytes(), "kafka_log_log_size", "topic", topic.Name,
				"partition", strconv.Itoa(i))
			if host.Leads() {
				leaders++
				under += stats.One(len(p.ISR) < len(p.Replicas)-len(p.AddingReplicas))
				underMin += stats.One(host.lacksReplicas())
				atMin += stats.One(len(p.ISR) == min(host.insyncMin, host.replicas))
				moving += stats.One(len(p.AddingReplicas)+len(p.RemovingReplicas) > 0)
			}
		}
	}
	const prefix = "kafka_server_replicamanager_"
	into.Add(replicas, prefix+"partitioncount")
	into.Add(offline, prefix+"offlinereplicacount")
	into.Add(leaders, prefix+"leadercount")
	into.Add(under, prefix+"underreplicatedpartitions")
	into.Add(underMin, prefix+"underminisrpartitioncount")
	into.Add(atMin, prefix+"atminisrpartitioncount")
	into.Add(moving, prefix+"reassigningpartitions")
}

func (s *Shard) snapshotConnections(into *stats.Snapshot) {
	open, muted := map[string]int64{}, int64(0)
	for c := s.sessions.first; c != nil; c = c.following {
		open[c.caller.Listener]++
		muted += stats.One(c.muted)
	}
	listeners := slices.Clone(s.node.Listeners)
	if s.node.Cluster != nil && s.node.Cluster.Roles.Controller {
		listeners = append(listeners, s.node.Cluster.Controllers)
	}
	const prefix = "kafka_server_socket_server_metrics_"
	for _, l := range listeners {
		into.Add(open[l.Name], prefix+"connection_count", "listener", l.Name)
		into.Add(s.counters.opened[l.Name], prefix+"connection_creation_total", "listener", l.Name)
	}
	into.Add(s.logins.counts.Succeeded, prefix+"successful_authentication_total")
	into.Add(s.logins.counts.Failed, prefix+"failed_authentication_total")
	into.Add(s.logins.counts.Renewed, prefix+"successful_reauthentication_total")
	into.Add(s.logins.counts.Expired, prefix+"expired_connections_killed_count")
	into.Add(muted, "odradek_throttled_connections")
	into.Add(int64(s.audit.Refusals), "odradek_authorization_denied_total")
}

func (s *Shard) snapshotQuotas(into *stats.Snapshot) {
	for kind := range quota.Kinds {
		into.Add(s.quotas.throttles[kind], "odradek_throttles_total", "quota", kind.String())
		into.Add(s.quotas.throttled[kind].Milliseconds(), "odradek_throttle_time_ms_total",
			"quota", kind.String())
	}
	left := throttledClientsMax
	for _, b := range s.quotas.buckets.All() {
		if b.Throttled == 0 || b.Kind == quota.Accepts || left == 0 {
			continue
		}
		left--
		labels := []string{"quota", b.Kind.String(), "user", b.Subject, "client_id", b.Client}
		if b.Kind == quota.Connections {
			labels = append(labels[:2], "ip", b.Subject)
		}
		into.Add(b.Throttled.Milliseconds(), "odradek_client_throttle_time_ms_total", labels...)
	}
}

func (s *Shard) snapshotJournal(into *stats.Snapshot) {
	j := s.journal.Stats()
	into.Add(j.Commits, "odradek_journal_commits_total")
	into.Add(j.Bytes, "odradek_journal_written_bytes_total")
	into.Add(j.Writing.Milliseconds(), "odradek_journal_commit_time_ms_total")
	into.Add(j.StagedBytes, "odradek_journal_staged_bytes")
	into.Add(int64(len(s.delayed)), "odradek_journal_waiting_appends")
}
