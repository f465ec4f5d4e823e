package broker

import (
	"errors"

	"odradek/broker/internal/membership"
	"odradek/broker/internal/shard"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// Boot creates one shard of a broker. Call it once for each shard, on that shard's thread. Shard 0
// then starts the node: it recovers the log directory, loads the metadata, registers the broker,
// and has every shard open its partitions and listeners. A node that cannot start halts.
func Boot(w *env.World, c Config) *Shard {
	ctx, err := shard.NewContext(w, c.Static, c.Tell)
	if err != nil {
		w.Halt(err)
		return nil
	}
	s := newShard(ctx, &c)
	if ctx.Index() == 0 {
		w.Loop.Spawn(startTask, func(t *task.Task) {
			// A shutdown makes an unfinished startup fail, and then ends the process itself.
			if err := s.start(t, &c); err != nil && !ctx.Stopping {
				w.Halt(err)
			}
		})
	}
	return s
}

// start runs the startup sequence on shard 0 and returns when the node is ready.
func (s *Shard) start(t *task.Task, c *Config) error {
	identity, err := s.member.Identify(t, c.ClusterID)
	if err != nil {
		return err
	}
	s.identified = true
	found, err := log.Recover(t, s.ctx.World.Disk)
	if err != nil {
		return err
	}
	found.CatchUp(s.ctx.World.Clock.Wall(), s.ctx.Node.ProducerIDExpirationMs)
	recovered := t.Now()
	// Bind the listeners before creating journals. Until then Kafka can still start on the directory,
	// so startup should fail as early as possible.
	if _, caches := s.ctx.World.Network.(env.Resolver); caches && s.ctx.Node.Cluster != nil {
		s.ctx.World.Loop.Spawn("resolve the names of peers", s.cluster.PrefetchNames)
	}
	listeners, err := s.sessions.Listen(t)
	if err != nil {
		return err
	}
	if err := s.openJournals(t, found, identity); err != nil {
		return err
	}
	removed, err := s.cluster.OpenMetadata(t, found)
	if err != nil && s.cluster.LoadedImage() == nil {
		return errors.Join(err, s.store.AbortStartup(t, found))
	}
	if err != nil {
		return err // the log may have changed since recovery
	}
	s.ctx.Image = s.cluster.LoadedImage()
	s.access.WarnUnenforcedACLs()
	aside, err := s.cluster.Join(t, found, removed, listeners)
	if err == nil && found.FromKafka {
		err = s.store.RequireJournals(t, s.store.Journal.Run(), true)
	}
	if err != nil {
		return err
	}
	s.store.RemoveLeftovers(found)
	report := Report{ClusterID: identity.ClusterID, Brokers: s.ctx.Image.BrokerCount(),
		Journal: found.Journal, Logs: len(found.Logs), Recovery: found.Spent,
		Opening: t.Now().Since(recovered), Topics: s.ctx.Image.TopicCount(),
		Partitions: s.ctx.Image.PartitionCount(), Strays: found.Strays, Aside: aside}
	offline := make([][]error, s.ctx.World.Shards.Count())
	s.shards.OnAll(t, "serve", func(_ *task.Task, other *Shard) {
		offline[other.ctx.Index()] = other.partitions.TakeOffline()
		other.serve()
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

// serve starts serving clients and starts the shard's background tasks.
func (s *Shard) serve() {
	s.sessions.Serve()
	s.scrubber.Configure(s.ctx.View(s.ctx.Image).Layers())
	s.ctx.World.Loop.Spawn("retention", s.partitions.RetentionLoop)
	s.ctx.World.Loop.Spawn("retention of offsets", s.groups.CleanupLoop)
	s.ctx.World.Loop.Spawn("retention of transactional ids", s.transactions.CleanupLoop)
	if s.ctx.Node.Cleaner.Enabled {
		s.ctx.World.Loop.Spawn("cleaner", s.partitions.CompactionLoop)
	}
	if s.ctx.Node.Cluster != nil {
		s.ctx.World.Loop.Spawn("in-sync replicas", s.replication.ISRLoop)
	}
}

// openJournals opens each shard's journal for the new run and passes it the recovered logs.
func (s *Shard) openJournals(t *task.Task, found *log.Recovered,
	identity membership.MetaProperties) error {
	checkpoints := s.partitions.LoadWatermarks(t)
	salt := s.ctx.World.Random.Fork("journal run").Uint64()
	run, err := found.Begin(t, s.ctx.World.Disk, salt, s.ctx.World.Shards.Count())
	if err != nil {
		return err
	}
	errs := make([]error, s.ctx.World.Shards.Count())
	s.shards.OnAll(t, "open journal", func(t *task.Task, other *Shard) {
		other.ctx.ClusterID, other.ctx.DirectoryID = identity.ClusterID, identity.DirectoryID
		other.partitions.RestoreWatermarks(checkpoints)
		first, err := other.store.OpenJournal(t, found, run)
		if err != nil {
			errs[other.ctx.Index()] = err
			return
		}
		// This must run after the logs' end-of-turn hook, which may advance high watermarks and wake
		// fetches. Otherwise those fetches would wait for the next turn of the loop.
		other.ctx.World.Loop.AtTurnEnd(other.fetch.RetryWoken)
		errs[other.ctx.Index()] = other.store.Journal.Await(t, first, kafka.Never)
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return s.store.RequireJournals(t, run, !found.FromKafka)
}
