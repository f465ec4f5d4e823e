package log_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

// written is a record as it was appended.
type written struct {
	offset    kafka.Offset
	timestamp kafka.Timestamp
	key       string
	value     string
	tombstone bool
	// at is the wall time of the append.
	at kafka.Timestamp
	// producer and sequence are the producer ID and last sequence of an idempotent batch.
	producer kafka.ProducerID
	sequence kafka.Sequence
}

func (w written) same(other written) bool {
	other.at, other.producer, other.sequence = w.at, w.producer, w.sequence
	return w == other
}

// compactedModel has every record that was appended to a compacted log.
type compactedModel struct {
	records []written
	// truncating has the records that a running Truncate is removing.
	truncating []written
	// flushed is the highest reported flushed offset. highWatermark is the offset up to which the
	// cleaner may compact.
	flushed       kafka.Offset
	highWatermark kafka.Offset
	// touched is the highest high watermark with which a pass has started. No record from there on may
	// be removed.
	touched kafka.Offset
	// start is the requested log start offset. durableStart is the last one known to be durable.
	start, durableStart kafka.Offset
	// sequences has each producer's next sequence.
	sequences map[kafka.ProducerID]kafka.Sequence
}

func (m *compactedModel) end() kafka.Offset { return kafka.Offset(len(m.records)) }

type compactionTest struct {
	t         *rapid.T
	config    log.Config
	cleaner   log.CleanerConfig
	model     compactedModel
	crashed   bool
	kill      bool
	fullEvery int
	// crashAt is the number of the disk operation at which the node crashes, counted from the start of
	// a compaction. If it is 0, the crash comes after a number of turns.
	crashAt int
	ops     []int
	wall    kafka.Timestamp
	// passes counts the completed passes of all runs.
	passes int
}

// After a crash at any point of a compaction pass, including the swap that installs its output,
// every key has its latest record at its original offset. No record is invented, none above the
// high watermark is lost, and the derived state agrees with the batches.
//
//soak:random
func TestCrashAnywhereInCompaction(t *testing.T) {
	suite.QuickChecks(t, 1)
	for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
		for _, kill := range []bool{false, true} {
			t.Run(fmt.Sprintf("policy %d, kill %v", policy, kill), func(t *testing.T) {
				passes := 0
				rapid.Check(t, func(t *rapid.T) { passes += crashInCompaction(t, policy, kill) })
				if passes == 0 && suite.Long() { // a few fresh cases can have none
					t.Error("no pass completed")
				}
			})
		}
	}
}

func crashInCompaction(t *rapid.T, policy log.FlushPolicy, kill bool) int {
	c := &compactionTest{t: t, kill: kill, config: compacted(), wall: 1_700_000_000_000}
	c.config.FlushPolicy = policy
	c.config.SegmentBytes = int64(rapid.SampledFrom([]int{2_500, 5_000, 10_000}).Draw(t, "segment"))
	c.config.IndexIntervalBytes = int64(rapid.SampledFrom([]int{0, 300}).Draw(t, "interval"))
	c.config.ProducerExpirationMs = math.MaxInt64
	c.config.DeleteRetentionMs = int64(rapid.SampledFrom([]int{0, 1000}).Draw(t, "retention"))
	c.config.FileDeleteDelayMs = int64(rapid.SampledFrom([]int{0, 5}).Draw(t, "delay"))
	c.config.Delete = rapid.Bool().Draw(t, "delete")
	c.config.RetentionMs = -1
	c.fullEvery = rapid.SampledFrom([]int{0, 0, 7, 50}).Draw(t, "full")
	c.cleaner = log.CleanerConfig{LoadFactor: 900_000, ReadBytes: 4096,
		KeyMapBytes: int64(rapid.SampledFrom([]int{100, 1000, 1 << 20}).Draw(t, "map"))}
	c.model.sequences = map[kafka.ProducerID]kafka.Sequence{}
	disk := disktest.New()
	for range rapid.IntRange(1, 4).Draw(t, "rounds") {
		c.ops = rapid.SliceOfN(rapid.IntRange(0, 1<<20), 1, 30).Draw(t, "ops")
		c.crashAt = max(0, rapid.IntRange(-20, 60).Draw(t, "aim"))
		disk = c.run(disk, rapid.IntRange(1, 600).Draw(t, "turns"))
	}
	c.run(disk, 0)
	return c.passes
}

// run boots, checks the recovered log, runs a workload concurrently with a cleaner, and crashes.
func (c *compactionTest) run(disk *disktest.Disk, turns int) *disktest.Disk {
	c.crashed = false
	loop := task.NewLoop(0)
	handle := loop.Spawn("run", func(tt *task.Task) {
		n, err := boot(tt, disk, smallJournal())
		if err != nil {
			c.t.Fatalf("boot: %v", err)
		}
		n.clock.wall = c.wall
		l, err := n.openOne(tt, 0, c.config)
		if err == nil {
			err = c.check(tt, l)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		l.OnFlushed(func() {
			if !c.crashed {
				c.model.flushed = max(c.model.flushed, l.FlushedEndOffset())
			}
		})
		if turns == 0 {
			c.finish(tt, n, l)
			return
		}
		c.injectFaults(disk)
		loop.Spawn("cleaner", func(t *task.Task) { c.clean(t, n, l) })
		for step := 0; ; step++ {
			c.step(tt, n, l, c.ops[step%len(c.ops)]+step*7919)
		}
	})
	if c.crashAt > 0 && turns > 0 {
		turns = 3000 // an upper limit: the run normally crashes earlier, at operation crashAt
	}
	for i := 0; handle.Alive() && !c.crashed && (turns == 0 || i < turns); i++ {
		if more := loop.Turn(loop.Now()); !more && loop.NextDeadline() != kafka.Never {
			loop.Turn(loop.NextDeadline())
		}
	}
	c.crashed = true
	after := disk.Kill()
	if !c.kill {
		after = disk.PowerLoss(func(n int) int { return rapid.IntRange(0, n-1).Draw(c.t, "fate") })
	}
	loop.Close()
	return after
}

// injectFaults fails every fullEvery-th write to the log's files with ENOSPC, and all operations
// from crashAt on with an I/O error.
func (c *compactionTest) injectFaults(disk *disktest.Disk) {
	writes, left := 0, c.crashAt
	disk.Before = func(op disktest.Op) error {
		compacts := left < c.crashAt || strings.HasSuffix(op.Name, ".cleaned")
		if c.crashAt > 0 && compacts && op.Kind != "read" {
			if left--; left <= 0 {
				c.crashed = true
				return env.ErrIO
			}
		}
		if c.fullEvery > 0 && slices.Contains([]string{"write", "reserve", "create"}, op.Kind) &&
			strings.HasPrefix(op.Name, "orders") {
			if writes++; writes%c.fullEvery == 0 {
				return env.ErrNoSpace
			}
		}
		return nil
	}
}

// clean is the cleaner's task.
func (c *compactionTest) clean(t *task.Task, n *node, l *log.Log) {
	cleaner := log.NewCleaner(n.home, &counterRandom{}, c.cleaner)
	for {
		t.Yield()
		d := l.Dirt(n.clock.wall, c.model.highWatermark)
		if !d.Due() {
			continue
		}
		c.model.touched = max(c.model.touched, c.model.highWatermark)
		_, err := cleaner.Clean(t, l, d, noHold)
		switch {
		case err == nil:
			c.passes++
		case errors.Is(err, log.ErrInterrupted), errors.Is(err, env.ErrNoSpace), c.crashed:
		default:
			panic(err)
		}
	}
}

// finish compacts the whole log and checks it again.
func (c *compactionTest) finish(t *task.Task, n *node, l *log.Log) {
	if err := l.Roll(); err != nil {
		c.t.Fatal(err)
	}
	cleaner := log.NewCleaner(n.home, &counterRandom{}, c.cleaner)
	end := l.LogEndOffset()
	c.model.touched = end
	for {
		d := l.Dirt(n.clock.wall, end)
		if !d.Due() {
			break
		}
		cleaned, err := cleaner.Clean(t, l, d, noHold)
		if err != nil || cleaned.End <= cleaned.From {
			c.t.Fatalf("%+v, %v", cleaned, err)
		}
	}
	if err := c.check(t, l); err != nil {
		c.t.Fatal(err)
	}
	got, _, err := c.read(t, l)
	if err != nil {
		c.t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, r := range got {
		if seen[r.key] {
			c.t.Fatalf("%s is there more than once: %v", r.key, got)
		}
		seen[r.key] = true
	}
}

// check compares the log with the model, and then updates the model to match.
func (c *compactionTest) check(t *task.Task, l *log.Log) error {
	m := &c.model
	end := l.LogEndOffset()
	lossy := c.config.FlushPolicy == log.Background && !c.kill
	if len(m.truncating) > 0 {
		m.flushed = min(m.flushed, m.end())
		if end > m.end() {
			m.records = append(m.records, m.truncating...)
		}
	}
	m.truncating = nil
	if end < m.flushed && !lossy {
		return fmt.Errorf("ends at %d, %d was flushed", end, m.flushed)
	}
	if end > m.end() {
		return fmt.Errorf("ends at %d, only %d was written", end, m.end())
	}
	m.records = slices.Clip(m.records[:end])
	m.flushed, m.highWatermark = end, min(m.highWatermark, end)
	if l.LogStartOffset() < m.durableStart || l.LogStartOffset() > m.start {
		return fmt.Errorf("starts at %d, want %d to %d", l.LogStartOffset(), m.durableStart, m.start)
	}
	m.start, m.durableStart = l.LogStartOffset(), l.LogStartOffset()
	got, batches, err := c.read(t, l)
	if err != nil {
		return err
	}
	if err := c.checkRecords(got, l.LogStartOffset()); err != nil {
		return fmt.Errorf("%w\nlog: %v\nwritten: %v", err, got, m.records)
	}
	if err := c.checkReads(t, l, batches); err != nil {
		return err
	}
	return c.checkProducers(l, lossy)
}

// read returns all records of a log.
func (c *compactionTest) read(t *task.Task, l *log.Log) (
	all []written, batches []batch.Batch, err error) {
	if batches, err = contents(t, l); err != nil {
		return nil, nil, err
	}
	for _, b := range batches {
		records := b.Records(batch.Limits{})
		for records.Next() {
			r := records.Record()
			if b.Offset(r) < l.LogStartOffset() {
				continue
			}
			all = append(all, written{offset: b.Offset(r), timestamp: b.Timestamp(r),
				key: string(r.Key), value: string(r.Value), tombstone: r.Value == nil})
		}
		if records.Err() != nil {
			return nil, nil, records.Err()
		}
	}
	return all, batches, nil
}

func (c *compactionTest) checkRecords(got []written, start kafka.Offset) error {
	m := &c.model
	present := map[kafka.Offset]bool{}
	for i, r := range got {
		if i > 0 && got[i-1].offset >= r.offset || !r.same(m.records[r.offset]) {
			return fmt.Errorf("offset %d is not what was written, or where", r.offset)
		}
		present[r.offset] = true
	}
	newest := map[string]written{}
	for _, r := range m.records {
		if r.offset >= max(m.touched, start) && !present[r.offset] {
			return fmt.Errorf("offset %d is gone, passes went up to %d", r.offset, m.touched)
		}
		newest[r.key] = r
	}
	for _, r := range newest {
		graceful := r.tombstone && int64(c.wall-r.at) >= c.config.DeleteRetentionMs
		if r.offset >= start && !present[r.offset] && !graceful {
			return fmt.Errorf("the newest record of %s, at %d, is gone", r.key, r.offset)
		}
	}
	for _, r := range got {
		last := newest[r.key]
		if last.tombstone && !present[last.offset] && last.offset >= start {
			return fmt.Errorf("%s was deleted at %d and is back at %d", r.key, last.offset, r.offset)
		}
	}
	return nil
}

// checkReads checks a read at every offset, and lookups by timestamp.
func (c *compactionTest) checkReads(t *task.Task, l *log.Log, batches []batch.Batch) error {
	for offset := l.LogStartOffset(); offset < l.LogEndOffset(); offset++ {
		i := slices.IndexFunc(batches, func(b batch.Batch) bool { return b.LastOffset() >= offset })
		r, err := l.ReadCold(t, offset, l.LogEndOffset(), 1, true)
		if err != nil {
			return fmt.Errorf("read at %d: %w", offset, err)
		}
		if i < 0 || r.BaseOffset != batches[i].BaseOffset() || r.NextOffset != batches[i].NextOffset() {
			return fmt.Errorf("read at %d: %+v, want batch %d", offset, r, i)
		}
	}
	all, _, err := c.read(t, l)
	if err != nil {
		return err
	}
	for k := range 4 {
		timestamp := kafka.Timestamp(900 + 100*k)
		want := kafka.NoOffset
		if i := slices.IndexFunc(all,
			func(w written) bool { return w.timestamp >= timestamp }); i >= 0 {
			want = all[i].offset
		}
		found, err := l.OffsetForTimestamp(t, timestamp, l.LogEndOffset())
		if err != nil || found.Offset != want {
			return fmt.Errorf("timestamp %d is at %+v, want %d: %w", timestamp, found, want, err)
		}
	}
	return nil
}

// checkProducers compares the producer state with the appended batches. If the end of the log was
// lost, the state may be incomplete.
func (c *compactionTest) checkProducers(l *log.Log, lossy bool) error {
	sent := map[kafka.ProducerID]kafka.Sequence{}
	for _, r := range c.model.records {
		if r.producer > 0 {
			sent[r.producer] = r.sequence
		}
	}
	c.model.sequences = map[kafka.ProducerID]kafka.Sequence{}
	for _, p := range l.Producers() {
		if last, ok := sent[p.ID]; !ok || p.LastSequence != last && !lossy {
			return fmt.Errorf("producer %d is known by %d, it has sent %d", p.ID, p.LastSequence, last)
		}
		c.model.sequences[p.ID] = p.LastSequence.Plus(1)
		delete(sent, p.ID)
	}
	if len(sent) > 0 && !lossy && c.model.durableStart == 0 {
		return fmt.Errorf("forgotten: %v", sent)
	}
	return nil
}

func (c *compactionTest) step(t *task.Task, n *node, l *log.Log, op int) {
	m := &c.model
	switch kind := op / 8 % 40; {
	case kind < 22:
		c.append(t, n, l, op)
	case kind < 24:
		t.Yield()
	case kind < 28:
		_ = l.AwaitFlushed(t, l.LogEndOffset(), kafka.Never) // the next check detects any failure
	case kind < 32:
		m.highWatermark = l.FlushedEndOffset()
	case kind < 33:
		c.wall += kafka.Timestamp(op % 2000)
		n.clock.wall = c.wall
	case kind < 34:
		if err := l.Roll(); err != nil && !errors.Is(err, env.ErrNoSpace) && !c.crashed {
			panic(err)
		}
	case kind < 35:
		if err := l.Checkpoint(t); err != nil && !c.crashed {
			panic(err)
		}
	case kind < 37:
		c.deleteRecords(t, l)
	case kind < 38:
		t.Sleep(time.Millisecond)
	default:
		c.truncate(t, l, op)
	}
}

// halt stops the task if an error comes from the injected crash, and panics otherwise.
func (c *compactionTest) halt(t *task.Task, err error) {
	if !c.crashed {
		panic(err)
	}
	t.Sleep(time.Hour) // block until the test ends this run
}

func (c *compactionTest) deleteRecords(t *task.Task, l *log.Log) {
	if !c.config.Delete {
		return
	}
	m := &c.model
	before := l.LogStartOffset() + (m.highWatermark-l.LogStartOffset())/3
	m.start = max(m.start, before)
	if err := l.DeleteRecordsAndWait(t, before); err != nil {
		c.halt(t, err)
	}
	m.durableStart = max(m.durableStart, before)
}

// truncate truncates the log at or above the high watermark.
func (c *compactionTest) truncate(t *task.Task, l *log.Log, op int) {
	m := &c.model
	at := m.highWatermark + kafka.Offset(op%3)
	if at >= m.end() || c.config.FlushPolicy == log.Background {
		return
	}
	for at > m.highWatermark && m.records[at].timestamp == m.records[at-1].timestamp {
		at-- // move to a batch boundary
	}
	m.truncating, m.records = slices.Clone(m.records[at:]), slices.Clip(m.records[:at])
	m.flushed = min(m.flushed, at)
	if err := l.Truncate(t, at); err != nil {
		c.halt(t, err)
	}
	m.truncating = nil
	m.flushed = min(m.flushed, at)
	m.sequences = map[kafka.ProducerID]kafka.Sequence{}
	for _, p := range l.Producers() {
		m.sequences[p.ID] = p.LastSequence.Plus(1)
	}
}

func (c *compactionTest) append(t *task.Task, n *node, l *log.Log, op int) {
	m := &c.model
	b := batch.NewBuilder().Compress(batch.Codec(op/3%5), batch.DefaultLevel)
	count := 1 + op/320%3
	id := kafka.ProducerID(op / 1280 % 3)
	if id > 0 {
		b.Producer(id, 0, m.sequences[id])
	}
	// Each batch has a higher timestamp, so that truncate can find batch boundaries.
	timestamp := kafka.Timestamp(1000 + len(m.records))
	var all []written
	for i := range count {
		w := written{timestamp: timestamp, key: fmt.Sprint("k", op/(7+i)%6), at: c.wall}
		w.tombstone = op/(11+i)%4 == 0
		var value []byte
		if !w.tombstone {
			value = make([]byte, op/64%700)
			w.value = string(value)
		}
		if id > 0 {
			w.producer, w.sequence = id, m.sequences[id].Plus(int32(count-1))
		}
		b.Append(w.timestamp, []byte(w.key), value)
		all = append(all, w)
	}
	built := b.Build()
	for {
		appended, code, err := l.Append(built, 0)
		if errors.Is(err, journal.ErrCongested) {
			if err := n.home.Journal.AwaitReady(t, len(built), kafka.Never); err != nil {
				c.halt(t, err)
			}
			continue
		}
		if errors.Is(err, env.ErrNoSpace) {
			return
		}
		if err != nil {
			c.halt(t, err)
		}
		if code != kafka.None || appended.Duplicate {
			panic(fmt.Sprint("append: ", appended, code))
		}
		for i := range all {
			all[i].offset = appended.BaseOffset + kafka.Offset(i)
		}
		m.records = append(m.records, all...)
		if id > 0 {
			m.sequences[id] = m.sequences[id].Plus(int32(count))
		}
		return
	}
}
