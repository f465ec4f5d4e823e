package broker

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
	"odradek/core/task"
	"odradek/core/telemetry"
)

// Config is what a node is booted with; every shard gets the same.
type Config struct {
	// Static is what config.Load made of the node's settings.
	Static *config.Static
	// ClusterID is the cluster's id if the log directory is new; empty draws one.
	ClusterID string
	// Lost are nodes that have ended for good and had a vote in the quorum. Where a majority is lost
	// nobody can take their votes, so a node that has survived starts without them, once.
	Lost []kafka.BrokerID
	// FirstUsers are those with whom the cluster begins, if this node writes its first metadata.
	FirstUsers []*record.UserScramCredentialRecord
	// SigningKeys verify the bearer tokens of OAUTHBEARER.
	SigningKeys sasl.KeySource
	// Certificates is nil in a world that encrypts nothing.
	Certificates Certificates
	// Journal sizes the journals; the zero value has the defaults.
	Journal journal.Options
	// SegmentsOpen is how many segments a shard keeps open, beside those that it has to; 0 is any
	// number.
	SegmentsOpen int
	// Telemetry receives what clients push under telemetry.enable, on any thread. An error says
	// that it is malformed.
	Telemetry func(*telemetry.Push) error
	// Ready, when set, is called once on shard 0 when the node serves, with the
	// listeners as they are and a report of what the start found.
	Ready func(listeners []config.Listener, report Report)
	// Tell, when set, is called on any shard with what a person should know of while
	// the node goes on: that a partition can't be compacted any more, and why.
	Tell func(news error)
	// SetLogLevel, when set, is called on shard 0 when an operator changes the level of World.Log.
	SetLogLevel func(env.Level)
}

// Report is what a start found in the log directory.
type Report struct {
	// ClusterID is that of the node's cluster, and Brokers how many it has, this one included.
	ClusterID string
	Brokers   int
	// Journal says what the journals held.
	Journal journal.Summary
	// Logs is how many logs were found, Recovery how long it took to make them
	// whole, and Opening how long from there until the node served.
	Logs     int
	Recovery log.Spent
	Opening  time.Duration
	// Topics and Partitions are what the node serves.
	Topics, Partitions int
	// Offline says which partitions could not be opened, and why.
	Offline []error
	// Strays are directories that are named like a partition's and were left alone: they
	// do not say whose they are, or say what another one does.
	Strays []string
	// Aside are the new names of directories whose logs the metadata do not know.
	Aside []string
}

// Boot makes one shard of a broker. It is called on the shard's thread, once
// for each shard of the node; shard 0 then starts them all: it recovers the log
// directory, reads the metadata, registers the broker, and has every shard open
// its partitions and its doors. A node that can't start halts with the reason.
func Boot(w *env.World, c Config) *Shard {
	layers := config.StaticLayers(c.Static)
	node, err := layers.Node()
	if err != nil {
		w.Halt(err)
		return nil
	}
	s := newShard(w, &node)
	s.static, s.firstUsers, s.logins.keys = c.Static, c.FirstUsers, c.SigningKeys
	s.certificates = c.Certificates
	s.logging.setLevel = c.SetLogLevel
	s.initQuotas()
	s.initTelemetry(c.Telemetry)
	s.journalOptions, s.segmentsOpen, s.tell, s.lost = c.Journal, c.SegmentsOpen, c.Tell, c.Lost
	if s.index() == 0 {
		w.Loop.Spawn(startTask, func(t *task.Task) {
			// A shutdown makes an unfinished startup fail, and then ends the process itself.
			if err := s.start(t, &c); err != nil && !s.stopping {
				w.Halt(err)
			}
		})
	}
	return s
}

// start is the life of a node until it serves. It runs on shard 0.
func (s *Shard) start(t *task.Task, c *Config) error {
	identity, err := s.identify(t, c.ClusterID)
	if err != nil {
		return err
	}
	s.logging.identified = true
	found, err := log.Recover(t, s.world.Disk)
	if err != nil {
		return err
	}
	found.CatchUp(s.world.Clock.Wall(), s.node.ProducerIDExpirationMs)
	recovered := t.Now()
	// As long as there are no journals, the directory is as it was left, and Kafka could
	// start on it: what keeps the node from starting is best found out before.
	listeners, err := s.listen(t)
	if err != nil {
		return err
	}
	if err := s.openJournals(t, found, identity); err != nil {
		return err
	}
	removed, err := s.openMetadata(t, found)
	if err != nil && s.metadataLoader == nil {
		return errors.Join(err, s.giveBack(t, found))
	}
	if err != nil {
		return err // the log may have changed since it was found
	}
	s.image = s.metadataLoader.image
	s.tellAccess()
	aside, err := s.takePart(t, found, removed, listeners)
	if err == nil && found.FromKafka {
		err = s.needJournals(t, s.journal.Run(), true)
	}
	if err != nil {
		return err
	}
	s.removeLeftovers(found)
	report := Report{ClusterID: identity.clusterID, Brokers: s.image.BrokerCount(),
		Journal: found.Journal, Logs: len(found.Logs), Recovery: found.Spent,
		Opening: t.Now().Since(recovered), Topics: s.image.TopicCount(),
		Partitions: s.image.PartitionCount(), Strays: found.Strays, Aside: aside}
	offline := make([][]error, s.world.Shards.Count())
	s.onEach(t, s.everywhere(), "serve", func(_ *task.Task, other *Shard) {
		offline[other.index()], other.offlineReported = other.offline, true
		other.serve()
		other.configureScrub(other.view(other.image).Layers())
		other.world.Loop.Spawn("retention", other.retentionLoop)
		other.world.Loop.Spawn("retention of offsets", other.groupCleanupLoop)
		other.world.Loop.Spawn("retention of transactional ids", other.transactionCleanupLoop)
		if other.node.Cleaner.Enabled {
			other.world.Loop.Spawn("cleaner", other.cleaningLoop)
		}
		if other.node.Cluster != nil {
			other.world.Loop.Spawn("in-sync replicas", other.isrLoop)
		}
	})
	if s.checkpointsWatermarks() {
		s.world.Loop.Spawn("high watermark checkpoint", s.watermarksLoop)
	}
	for _, errs := range offline {
		report.Offline = append(report.Offline, errs...)
	}
	s.world.Trace.Event("serves", "", int64(report.Topics), int64(report.Partitions))
	if c.Ready != nil {
		c.Ready(listeners, report)
	}
	return nil
}

// takePart has every shard open what the metadata say that this broker has. It returns the new
// names of directories that were set aside.
func (s *Shard) takePart(t *task.Task, found *log.Recovered, removed []kafka.TopicID,
	listeners []config.Listener) (aside []string, err error) {
	if !s.isBroker() {
		return nil, s.takePartAsController(t, found)
	}
	if s.node.Cluster != nil {
		return s.takePartInCluster(t, found, listeners)
	}
	if aside, err = s.placeLogs(t, found, removed); err != nil {
		return nil, err
	}
	return aside, s.register(t, listeners)
}

// giveBack leaves the log directory as a clean stop does when its metadata can't be read:
// nothing was written yet, and the next to start on it may be the Kafka that wrote them.
func (s *Shard) giveBack(t *task.Task, found *log.Recovered) error {
	errs := make([]error, s.world.Shards.Count())
	s.onEach(t, s.everywhere(), "close journal", func(t *task.Task, other *Shard) {
		errs[other.index()] = other.journal.Close(t)
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return log.PutAway(t, s.world.Disk, s.journal.Run(), found.BrokerEpoch, found.Left())
}

// openJournals has every shard open its journal for the new run, and take note
// of the logs that were found.
func (s *Shard) openJournals(t *task.Task, found *log.Recovered, identity metaProperties) error {
	checkpoints := s.loadWatermarks(t)
	salt := s.world.Random.Fork("journal run").Uint64()
	run, err := found.Begin(t, s.world.Disk, salt, s.world.Shards.Count())
	if err != nil {
		return err
	}
	errs := make([]error, s.world.Shards.Count())
	s.onEach(t, s.everywhere(), "open journal", func(t *task.Task, other *Shard) {
		other.identity, other.found, other.watermarks.loaded = identity, found, checkpoints
		options := other.journalOptions
		options.Run = run
		j, err := journal.Open(t, other.world.Disk, other.world.Loop, other.index(), options)
		if err != nil {
			errs[other.index()] = err
			return
		}
		other.journal = j
		j.OnFailure(other.diskFailed)
		// A shard that nobody writes to leaves a journal too, so that the next start
		// need not look for one in all of its files, and knows when it is lost.
		first := j.Append(journal.Entry{Kind: journal.Nothing})
		other.logs = log.NewHome(other.world, j)
		other.logs.LimitFiles(other.segmentsOpen)
		// Behind the end of the logs' turn, which may move highWatermarks and wake fetches:
		// before it, those would wait for whatever the loop turns for next.
		other.world.Loop.AtTurnEnd(other.lookAgainAtWoken)
		errs[other.index()] = j.Await(t, first, kafka.Never)
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return s.needJournals(t, run, !found.FromKafka)
}

// needJournals notes that the journals of all shards are needed from now on.
func (s *Shard) needJournals(t *task.Task, run journal.Run, serves bool) error {
	return journal.Need(t, s.world.Disk, journal.Note{Run: run, Shards: s.world.Shards.Count(),
		Begun: true, Serves: serves})
}

// openLog opens the log of a partition, or makes it when there was none.
func (s *Shard) openLog(t *task.Task, topic string, id kafka.TopicPartition,
	settings log.Config) (*log.Log, error) {
	if s.found != nil && !s.dropped[id] {
		if err := s.found.WhyMissing(id); err != nil {
			return nil, err
		}
		if known, ok := s.found.Find(id); ok {
			return log.Open(t, s.logs, known, settings)
		}
	}
	return log.Create(t, s.logs, topic, id, settings)
}

// removeLeftovers removes what deletions that were cut short have left, beside
// the traffic.
func (s *Shard) removeLeftovers(found *log.Recovered) {
	s.world.Loop.Spawn("remove what deletions left", func(t *task.Task) {
		for _, dir := range found.Leftovers {
			if err := log.RemoveLeftover(t, s.world.Disk, dir); err != nil {
				s.diskFailed(err)
				return
			}
		}
	})
}

// isFullDisk reports whether an error only says that something was not written.
// A journal that failed for want of room has failed all the same.
func isFullDisk(err error) bool {
	return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, env.ErrIO)
}
