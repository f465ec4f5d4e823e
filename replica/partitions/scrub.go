package partitions

import (
	"encoding/json"
	"fmt"
	"time"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/nodefile"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Scrubber verifies the logs and journals of a shard in the background, at a limited rate. It runs
// on leaders and followers, so that corruption is found before a client or a crash finds it, and
// while other replicas still have the records. A pass visits the partitions in order and saves its
// position, so a restart resumes it.
//
// It reports corrupt batches, which packages replication and cluster repair. Logs and journals
// rebuild their other files themselves. See docs/operate/disks.md.
type Scrubber struct {
	*shard.Context
	store *storage.Store

	// scrubAll calls ScrubLog for each log, in partition order.
	scrubAll func(*task.Task)
	config   config.Scrub
	// running is set while the task exists; changed wakes it when the configuration changes.
	running bool
	changed task.Signal
	at      scrubPosition
	saveAt  kafka.Instant
	saveIn  time.Duration
	// bytes, passes and journalFiles are metrics. journalFiles counts corrupt journal files.
	bytes, passes, journalFiles int64
}

// NewScrubber returns the Scrubber of a shard.
func NewScrubber(ctx *shard.Context, store *storage.Store, scrubAll func(*task.Task)) *Scrubber {
	return &Scrubber{Context: ctx, store: store, scrubAll: scrubAll}
}

const (
	// scrubStepBytes is the most that is read between two pauses, apart from one large batch.
	scrubStepBytes = 1 << 20
	// scrubCostMin is the minimum number of bytes that a step is charged against the rate limit. It
	// bounds the IOPS on nodes with many small partitions.
	scrubCostMin = 32 << 10
	// The position is first saved after scrubSaveMin. The interval then doubles up to scrubSaveMax.
	scrubSaveMin, scrubSaveMax = time.Second, time.Minute
	// scrubDelay is the delay between startup and the first scrub step.
	scrubDelay = time.Second
)

// scrubPosition is the content of the file odradek.scrub-SHARD. It is only a hint: without it a new
// pass starts.
type scrubPosition struct {
	// Started is when the latest pass started, and Completed when one last ended.
	Started   kafka.Timestamp `json:"started"`
	Completed kafka.Timestamp `json:"completed"`
	// Active is set during a pass. Topic, Partition and Offset are where the pass continues.
	Active    bool            `json:"active"`
	Topic     [16]byte        `json:"topic"`
	Partition kafka.Partition `json:"partition"`
	Offset    kafka.Offset    `json:"offset"`
	Checksum  string          `json:"checksum"`
}

// Configure applies the settings, and starts the scrub if it is enabled and the node serves.
func (s *Scrubber) Configure(layers config.Layers) {
	s.config = layers.Scrub()
	s.changed.Broadcast()
	if !s.running && s.Serving && s.Enabled() {
		s.running = true
		s.World.Loop.Spawn("scrub", s.scrubLoop)
	}
}

// Enabled reports whether the scrub is configured and the node is still running.
func (s *Scrubber) Enabled() bool {
	return s.config.BytesPerSecond > 0 && !s.Stopping && s.DiskError == nil
}

func (s *Scrubber) scrubLoop(t *task.Task) {
	t.Sleep(scrubDelay)
	s.at = s.loadScrubPosition(t)
	s.saveIn, s.saveAt = scrubSaveMin, t.Now().Plus(scrubSaveMin)
	if !s.at.Active && s.at.Started != 0 {
		s.scrubJournals(t) // startup wrote a new journal base file; back it up without waiting for a pass
	}
	for s.Enabled() {
		now := s.World.Clock.Wall()
		switch since := int64(now - s.at.Started); {
		case s.at.Active:
			s.scrubPass(t)
		case since < 0 || since >= s.config.IntervalMs:
			s.at = scrubPosition{Started: now, Completed: s.at.Completed, Active: true}
		default:
			wait := kafka.Milliseconds(min(s.config.IntervalMs-since, time.Hour.Milliseconds()))
			// after a timeout or a config change, check again
			_ = s.changed.Wait(t, t.Now().Plus(wait), "the next scrub pass")
		}
	}
	s.running = false
}

// scrubPass continues the active pass until it ends or the scrub is disabled.
func (s *Scrubber) scrubPass(t *task.Task) {
	before := s.bytes
	s.scrubJournals(t)
	s.scrubAll(t)
	if !s.Enabled() {
		return
	}
	s.at.Active, s.at.Completed = false, s.World.Clock.Wall()
	s.passes++
	report := s.World.Log.Info
	if s.bytes-before < scrubStepBytes {
		report = s.World.Log.Debug
	}
	report("scrub pass completed", "shard", s.Index(), "bytes", s.bytes-before,
		"duration", kafka.Milliseconds(int64(s.at.Completed-s.at.Started)))
	s.saveScrubPosition(t)
}

// ScrubLog verifies the part of a log that the pass has not covered, and reports each step.
func (s *Scrubber) ScrubLog(t *task.Task, id kafka.TopicPartition, l *log.Log,
	report func(from, end kafka.Offset, err error)) {
	order := id.Compare(kafka.TopicPartition{Topic: s.at.Topic, Partition: s.at.Partition})
	if order < 0 || !s.Enabled() {
		return
	} else if order > 0 {
		s.at.Topic, s.at.Partition, s.at.Offset = id.Topic, id.Partition, 0
	}
	for scrub := l.NewScrub(s.at.Offset); s.Enabled() && !scrub.Done(); {
		started := t.Now()
		done, err := scrub.Step(t, int(min(max(s.rate(), scrubCostMin), scrubStepBytes)))
		report(s.at.Offset, scrub.Offset(), err)
		s.at.Offset = scrub.Offset()
		if t.Now() >= s.saveAt {
			s.saveScrubPosition(t)
		}
		s.pace(t, started, done.Bytes)
	}
}

// rate returns the shard's share of the read rate, in bytes per second.
func (s *Scrubber) rate() int64 {
	return max(s.config.BytesPerSecond/int64(s.World.Shards.Count()), 1)
}

// pace counts the bytes of a step, and waits until they are within the rate.
func (s *Scrubber) pace(t *task.Task, started kafka.Instant, bytes int64) {
	s.bytes += bytes
	cost := time.Duration(max(bytes, scrubCostMin)) * time.Millisecond / time.Duration(s.rate()) * 1000
	until := max(started.Plus(cost), t.Now().Plus(time.Millisecond))
	if s.Enabled() {
		_ = s.changed.Wait(t, until, "the scrub's rate limit") // a config change ends the wait
	}
}

func (s *Scrubber) scrubFile() string { return fmt.Sprint("odradek.scrub-", s.Index()) }

func (s *Scrubber) loadScrubPosition(t *task.Task) (at scrubPosition) {
	// After a read error, parsing fails below.
	text, _ := nodefile.Read(t, s.World.Disk, s.scrubFile(), env.BlockSize)
	text, status := textsum.Verify(text)
	if status == textsum.Mismatch || json.Unmarshal(text, &at) != nil {
		return scrubPosition{}
	}
	return at
}

func (s *Scrubber) saveScrubPosition(t *task.Task) {
	s.saveIn = min(2*s.saveIn, scrubSaveMax)
	s.saveAt = t.Now().Plus(s.saveIn)
	if s.Stopping || s.World.Disk.Full() {
		return
	}
	s.at.Checksum = textsum.Placeholder
	text, err := json.Marshal(s.at)
	if err == nil {
		text = textsum.Seal(text)
		err = env.ReplaceFile(t, s.World.Disk, s.scrubFile(), s.scrubFile()+".tmp", text)
	}
	if err != nil {
		s.World.Log.Warn("cannot save the scrub position", "file", s.scrubFile(), "error", err)
	}
}

// CountScrubbed records bytes that a pass verified outside ScrubLog.
func (s *Scrubber) CountScrubbed(bytes int) { s.bytes += int64(bytes) }

// VerifiesReads reports whether fetches verify records at all. A standalone node has no other
// replica that corruption could spread to, so disabling its scrub also disables this verification.
func (s *Scrubber) VerifiesReads() bool {
	return s.Node.Cluster != nil || s.config.BytesPerSecond > 0
}
