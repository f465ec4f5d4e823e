package broker

import (
	"errors"

	"odradek/broker/internal/membership"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
)

// Boot creates one shard of a broker. Call it once for each shard, on that shard's thread. Shard 0
// then starts the node: it recovers the log directories, loads the metadata, registers the broker,
// and has every shard open its partitions and listeners. A node that cannot start halts.
func Boot(w *env.World, c Config) *Shard {
	ctx, err := shard.NewContext(w, c.Static, c.Notify)
	if err != nil {
		w.Halt(err)
		return nil
	}
	w.Loop.SliceWork = w.Limit("work in a time slice", 1, task.SliceWork)
	s := newShard(ctx, &c)
	if ctx.Index() == 0 {
		w.Loop.Spawn(startTask, func(t *task.Task) {
			// Startup fails if a shutdown interrupts it. Ignore that error, because the shutdown ends the
			// process.
			if err := s.start(t, &c); err != nil && !ctx.Stopping {
				s.abort(err)
			}
		})
	}
	return s
}

// start runs the startup sequence on shard 0 and returns when the node is ready.
func (s *Shard) start(t *task.Task, c *Config) error {
	if err := s.store.FailUnopened(); err != nil {
		return err
	}
	identity, err := s.member.Identify(t, c.ClusterID, s.store)
	if err != nil {
		return err
	}
	s.identified = true
	s.timekeeper.Restore(t)
	if err := s.store.Recover(t); err != nil {
		return err
	}
	s.warnOfUncleanShutdown()
	if err := s.cluster.CheckMetadata(t); err != nil {
		return err
	}
	recovered := t.Now()
	if _, caches := s.ctx.World.Network.(env.Resolver); caches && s.ctx.Node.Cluster != nil {
		s.ctx.World.Loop.Spawn("resolve the names of peers", s.cluster.PrefetchNames)
	}
	// Bind the listeners before creating the journals, so that a bind failure leaves no journals
	// behind. Apache Kafka cannot start on a directory that contains Odradek's journals.
	listeners, err := s.sessions.Listen(t)
	if err != nil {
		return err
	}
	var removed []kafka.TopicID
	err = s.store.Setup(func() (err error) {
		if err = s.openJournals(t, identity); err == nil {
			removed, err = s.cluster.OpenMetadata(t)
		}
		return err
	})
	if err != nil {
		return err
	}
	s.ctx.Image = s.cluster.LoadedImage()
	s.timekeeper.InferFrom(s.ctx.Image.Provenance().Timestamp)
	s.access.WarnUnenforcedACLs()
	aside, err := s.cluster.Join(t, removed, listeners)
	if err == nil {
		err = s.store.Setup(func() error { return s.store.RequireJournals(t, true) })
	}
	if err != nil || s.startupAborted {
		return err
	}
	s.warnOfStoredSettings()
	s.store.RemoveLeftovers()
	s.store.StartProbes()
	report := s.recoveryReport()
	report.Opening, report.MovedAside = t.Now().Since(recovered), aside
	offline := make([][]error, s.ctx.World.Shards.Count())
	s.shards.OnAll(t, "serve", func(_ *task.Task, other *Shard) {
		offline[other.ctx.Index()] = other.partitions.TakeOffline()
		other.serve()
	})
	s.ctx.World.Loop.Spawn("watch the log directories", func(t *task.Task) {
		s.store.WatchProgress(t, s.cluster.CheckProgress)
	})
	if s.partitions.CheckpointsWatermarks() {
		s.ctx.World.Loop.Spawn("high watermark checkpoint", s.partitions.WatermarksLoop)
	}
	for _, errs := range offline {
		report.Offline = append(report.Offline, errs...)
	}
	s.ctx.World.Trace.Event("serves", "", int64(report.Topics), int64(report.Partitions))
	if c.Ready != nil {
		c.Ready(listeners, report)
	}
	return nil
}

// warnOfUncleanShutdown logs that the previous process has left journals behind.
func (s *Shard) warnOfUncleanShutdown() {
	for _, d := range s.store.All {
		if found := d.Recovered; found != nil && !found.Clean && len(found.Journal.Shards) > 0 {
			s.ctx.World.Log.Warn("the last shutdown was not clean; recovered the logs from the journal",
				"cause", "the process was killed or failed, or the machine lost power")
			return
		}
	}
}

// warnOfStoredSettings reports metadata whose effect may have changed since it was stored.
func (s *Shard) warnOfStoredSettings() {
	v := controller.ViewOf(s.ctx)
	if err := v.CheckOwnCordons(); err != nil {
		s.ctx.Notify(err)
	}
	if err := v.CheckNetworkACLs(); err != nil && s.ctx.Node.Authorization != nil {
		s.ctx.Notify(err)
	}
}

// serve starts serving clients and starts the shard's background tasks.
func (s *Shard) serve() {
	s.logDirs.Resume()
	s.store.RewriteOutdatedFiles()
	s.sessions.Serve()
	s.scrubber.Configure(controller.ViewOf(s.ctx).Layers())
	s.ctx.World.Loop.Spawn("retention", s.partitions.RetentionLoop)
	s.ctx.World.Loop.Spawn("retention of offsets", s.groups.CleanupLoop)
	s.ctx.World.Loop.Spawn("retention of transactional ids", s.transactions.CleanupLoop)
	if s.ctx.Node.Cleaner.Enabled {
		s.ctx.World.Loop.Spawn("cleaner", s.partitions.CompactionLoop)
	}
	if s.ctx.Node.Cluster != nil {
		s.ctx.World.Loop.SpawnIn(task.Priority, "in-sync replicas", s.replication.ISRLoop)
	}
	if s.ctx.Node.Cluster != nil && s.ctx.IsBroker() && s.ctx.Index() == 0 {
		s.ctx.World.Loop.Spawn("report usage", s.logDirs.UsageLoop)
		s.replication.RetireUnassigned()
	}
}

// openJournals opens each shard's journals for this run of the process, and passes each shard its
// recovered logs.
func (s *Shard) openJournals(t *task.Task, identity membership.MetaProperties) error {
	if err := s.member.FormatNewDirs(t, s.store); err != nil {
		return err
	}
	checkpoints := s.partitions.LoadWatermarks(t)
	runs, err := s.store.BeginRuns(t)
	if err != nil {
		return err
	}
	errs := make([]error, s.ctx.World.Shards.Count())
	s.shards.OnAll(t, "open journal", func(t *task.Task, other *Shard) {
		other.ctx.ClusterID, other.ctx.DirectoryID = identity.ClusterID, identity.DirectoryID
		other.partitions.RestoreWatermarks(checkpoints)
		if err := other.store.OpenJournals(t, runs); err != nil {
			errs[other.ctx.Index()] = err
			return
		}
		// Register RetryWoken after the logs' end-of-turn hook, which may advance high watermarks and
		// wake fetches. Otherwise those fetches would wait for the next turn of the event loop.
		other.ctx.World.Loop.AtTurnEnd(other.fetch.RetryWoken)
		errs[other.ctx.Index()] = other.store.AwaitJournals(t)
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return s.store.RequireJournals(t, false)
}

// recoveryReport summarizes the metadata and the recovery of all log directories.
func (s *Shard) recoveryReport() Report {
	r := Report{ClusterID: s.ctx.ClusterID, Brokers: s.ctx.Image.BrokerCount(),
		Topics: s.ctx.Image.TopicCount(), Partitions: s.ctx.Image.PartitionCount()}
	r.Journal.Run = s.store.Metadata.Recovered.Journal.Run
	for _, d := range s.store.All {
		found := d.Recovered
		if found == nil {
			continue
		}
		r.Journal.Shards = append(r.Journal.Shards, found.Journal.Shards...)
		r.Logs += len(found.Logs)
		r.Recovery.Replay = max(r.Recovery.Replay, found.Spent.Replay)
		r.Recovery.Logs = max(r.Recovery.Logs, found.Spent.Logs)
		for _, name := range found.Strays {
			r.Strays = append(r.Strays, d.PathOf(name))
		}
	}
	return r
}
