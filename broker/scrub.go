package broker

import (
	"encoding/json"
	"fmt"
	"time"

	"odradek/broker/stats"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// The scrub reads every log of a shard at a limited rate, on leaders and followers, so that
// corruption is found while other replicas still have the records. A pass visits the partitions in
// order and saves its position, so a restart resumes it.

const (
	// scrubStepBytes is the most that is read between two pauses, apart from one large batch.
	scrubStepBytes = 1 << 20
	// scrubCostMin is the least that a step counts against the rate. It bounds the IOPS on nodes
	// with many small partitions.
	scrubCostMin = 32 << 10
	// The position is first saved after scrubSaveMin. The interval then doubles up to scrubSaveMax.
	scrubSaveMin, scrubSaveMax = time.Second, time.Minute
	// scrubDelay keeps the scrub out of a node's first moments.
	scrubDelay = time.Second
)

// scrubber is a shard's scrub.
type scrubber struct {
	config config.Scrub
	// running is set while the task exists; changed wakes it when the configuration changes.
	running bool
	changed task.Signal
	at      scrubPosition
	saveAt  kafka.Instant
	saveIn  time.Duration
	// bytes, passes and indexes are counters for metrics.
	bytes, passes, indexes int64
}

// scrubPosition is the content of the file odradek.scrub-SHARD. It is only a hint: without it a new
// pass starts.
type scrubPosition struct {
	// Started is when the latest pass started, and Completed when one last ended.
	Started   kafka.Timestamp `json:"started"`
	Completed kafka.Timestamp `json:"completed"`
	// Active is set during a pass, which continues at Offset of that partition.
	Active    bool            `json:"active"`
	Topic     [16]byte        `json:"topic"`
	Partition kafka.Partition `json:"partition"`
	Offset    kafka.Offset    `json:"offset"`
}

// configureScrub applies the settings, and starts the scrub if it is enabled and the node serves.
func (s *Shard) configureScrub(layers config.Layers) {
	c := &s.scrub
	c.config = layers.Scrub()
	c.changed.Broadcast()
	if !c.running && s.serving && s.scrubs() {
		c.running = true
		s.world.Loop.Spawn("scrub", s.scrubLoop)
	}
}

func (s *Shard) scrubs() bool {
	return s.scrub.config.BytesPerSecond > 0 && !s.stopping && s.broken == nil
}

func (s *Shard) scrubLoop(t *task.Task) {
	c := &s.scrub
	t.Sleep(scrubDelay)
	c.at = s.loadScrubPosition(t)
	c.saveIn, c.saveAt = scrubSaveMin, t.Now().Plus(scrubSaveMin)
	for s.scrubs() {
		now := s.world.Clock.Wall()
		switch since := int64(now - c.at.Started); {
		case c.at.Active:
			s.scrubPass(t)
		case since < 0 || since >= c.config.IntervalMs:
			c.at = scrubPosition{Started: now, Completed: c.at.Completed, Active: true}
		default:
			wait := kafka.Milliseconds(min(c.config.IntervalMs-since, time.Hour.Milliseconds()))
			_ = c.changed.Wait(t, t.Now().Plus(wait), "the next scrub pass") // either way, check again
		}
	}
	c.running = false
}

// scrubPass continues the active pass until it ends or the scrub is disabled.
func (s *Shard) scrubPass(t *task.Task) {
	c, before := &s.scrub, s.scrub.bytes
	if s.metadataLog != nil {
		s.scrubMetadata(t)
	}
	for i, host := range s.inOrder() {
		if i%hostsPerTurn == hostsPerTurn-1 {
			t.Yield()
		}
		s.scrubLog(t, host.Partition, host.Log, host.verified)
	}
	if !s.scrubs() {
		return
	}
	c.at.Active, c.at.Completed = false, s.world.Clock.Wall()
	c.passes++
	report := s.world.Log.Info
	if c.bytes-before < scrubStepBytes {
		report = s.world.Log.Debug
	}
	report("scrub pass completed", "shard", s.index(), "bytes", c.bytes-before,
		"duration", kafka.Milliseconds(int64(c.at.Completed-c.at.Started)))
	s.saveScrubPosition(t)
}

// scrubLog verifies the part of a log that the pass has not covered, and reports each step.
func (s *Shard) scrubLog(t *task.Task, id kafka.TopicPartition, l *log.Log,
	report func(from, end kafka.Offset, err error)) {
	c := &s.scrub
	order := id.Compare(kafka.TopicPartition{Topic: c.at.Topic, Partition: c.at.Partition})
	if order < 0 || !s.scrubs() {
		return
	} else if order > 0 {
		c.at.Topic, c.at.Partition, c.at.Offset = id.Topic, id.Partition, 0
	}
	for scrub := l.NewScrub(c.at.Offset); s.scrubs() && !scrub.Done(); {
		rate := max(c.config.BytesPerSecond/int64(s.world.Shards.Count()), 1)
		started := t.Now()
		done, err := scrub.Step(t, int(min(max(rate, scrubCostMin), scrubStepBytes)))
		report(c.at.Offset, scrub.Offset(), err)
		c.at.Offset, c.bytes = scrub.Offset(), c.bytes+done.Bytes
		for _, name := range done.Indexes {
			c.indexes++
			s.world.Log.Warn("repaired a corrupt index", "file", name)
		}
		if t.Now() >= c.saveAt {
			s.saveScrubPosition(t)
		}
		cost := time.Duration(max(done.Bytes, scrubCostMin)) * time.Second / time.Duration(rate)
		until := max(started.Plus(cost), t.Now().Plus(time.Millisecond))
		_ = c.changed.Wait(t, until, "the scrub's rate limit") // a new rate applies at once
	}
}

func (s *Shard) scrubFile() string { return fmt.Sprint("odradek.scrub-", s.index()) }

func (s *Shard) loadScrubPosition(t *task.Task) (at scrubPosition) {
	file, err := s.world.Disk.Open(s.scrubFile())
	if err != nil {
		return scrubPosition{}
	}
	defer file.Close()
	text := make([]byte, min(file.Size(), env.BlockSize))
	if n, err := file.ReadAt(t, text, 0); err != nil || json.Unmarshal(text[:n], &at) != nil {
		return scrubPosition{}
	}
	return at
}

func (s *Shard) saveScrubPosition(t *task.Task) {
	c := &s.scrub
	c.saveIn = min(2*c.saveIn, scrubSaveMax)
	c.saveAt = t.Now().Plus(c.saveIn)
	if s.stopping || s.world.Disk.Full() {
		return
	}
	text, err := json.Marshal(c.at)
	if err == nil {
		err = env.ReplaceFile(t, s.world.Disk, s.scrubFile(), s.scrubFile()+".tmp", text)
	}
	if err != nil {
		s.world.Log.Warn("cannot save the scrub position", "file", s.scrubFile(), "error", err)
	}
}

func (s *Shard) snapshotIntegrity(into *stats.Snapshot) {
	into.Add(s.scrub.bytes, "odradek_scrub_read_bytes_total")
	shard := fmt.Sprint(s.index())
	into.Add(s.scrub.passes, "odradek_scrub_passes_total", "shard", shard)
	into.Add(int64(s.scrub.at.Completed)/1000, "odradek_scrub_completed_timestamp_seconds",
		"shard", shard)
	r := &s.repairs
	into.Add(r.found+s.scrub.indexes, "odradek_corruptions_total")
	into.Add(r.pending, "odradek_corrupt_replicas")
	into.Add(r.patched, "odradek_repairs_total", "method", "batch")
	into.Add(r.replaced, "odradek_repairs_total", "method", "replica")
	into.Add(s.scrub.indexes, "odradek_repairs_total", "method", "index")
	into.Add(r.snapshots, "odradek_repairs_total", "method", "snapshot")
	into.Add(r.rejected, "odradek_replica_fetch_rejected_total")
}
