package log

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/compact"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

const (
	// cleanStepBytes is how much a pass reads or writes before it yields: about 10 µs of copying.
	cleanStepBytes = 64 << 10
	// cleanPauseMax is the longest sleep of a throttled pass, so that it soon notices if its log was
	// closed.
	cleanPauseMax = time.Second
	// cleanReadBytesMin is the minimum size of a read.
	cleanReadBytesMin = 4 << 10
)

// CleanerConfig is one shard's share of the node's log.cleaner settings.
type CleanerConfig struct {
	// KeyMapBytes is the memory for keys: log.cleaner.dedupe.buffer.size.
	KeyMapBytes int64
	// LoadFactor is log.cleaner.io.buffer.load.factor.
	LoadFactor compact.LoadFactor
	// BytesPerSecondMax is log.cleaner.io.max.bytes.per.second, for reads and writes together. 0 means
	// no limit.
	BytesPerSecondMax int64
	// ReadBytes is the size of a read from a segment.
	ReadBytes int64
}

// Cleaner compacts the logs of a shard, one at a time.
type Cleaner struct {
	home   *Home
	random env.Random
	config CleanerConfig
	// keys is the key map, which is reused between passes.
	keys *compact.KeyMap
	work compact.Work
	// throttledUntil is the time until which the cleaner must pause to stay within the rate limit.
	throttledUntil kafka.Instant
	// buffer holds the batches that were read. retained holds the same batches after compaction.
	buffer, retained []byte
}

// NewCleaner returns a shard's cleaner. random supplies the hash secret of each pass.
func NewCleaner(home *Home, random env.Random, config CleanerConfig) *Cleaner {
	return &Cleaner{home: home, random: random, config: config}
}

// SetConfig changes the limits. The rate applies immediately, the others from the next pass.
func (c *Cleaner) SetConfig(config CleanerConfig) { c.config, c.keys = config, nil }

// Rest frees the memory that is reused between passes. Call it when no log is due.
func (c *Cleaner) Rest() { c.keys, c.work, c.buffer, c.retained = nil, compact.Work{}, nil, nil }

// Cleaned is the result of a pass.
type Cleaned struct {
	// [From, End) are the dirty offsets that the pass compacted.
	From, End kafka.Offset
	Stats     compact.Stats
	Malformed compact.Malformed
	// Keys is the number of keys in the dirty part, and KeyMapBytes the memory that they needed.
	Keys, KeyMapBytes int64
}

// Clean runs one compaction pass over the range in d, or as much of it as fits in the key map. d
// must be Due. The pass reads and writes in small steps, between which other tasks run, and decodes
// records on a worker thread.
//
// While hold returns true, as it does while another replica lags, no tombstone or transaction
// marker is removed, even if hold returned false when the pass began. hold must not block.
//
// It returns ErrUncleanable, ErrPutOff, ErrInterrupted, or env.ErrNoSpace if the compacted copy
// does not fit on the disk. Other errors wrap env.ErrIO and mean that the log directory has failed.
// No error loses records.
func (c *Cleaner) Clean(t *task.Task, l *Log, d Dirt, hold func() bool) (Cleaned, error) {
	assert.That(d.dirty > 0 && d.end <= d.upTo,
		"C-NotAboveHW: only records below the high watermark are compacted")
	p := &pass{cleaner: c, log: l, task: t, generation: l.compaction.generation, from: d.from,
		end: d.end, upTo: d.upTo, lastMapped: map[kafka.ProducerID]kafka.Offset{}, hold: hold}
	l.compaction.running = true
	err := p.run()
	l.compaction.running = false
	l.discardOutput()
	cleaned := Cleaned{From: d.from, End: p.done, Stats: p.filter.Stats,
		Malformed: p.filter.Malformed, Keys: p.keysSeen, KeyMapBytes: p.keyBytes}
	if err == nil {
		return cleaned, nil
	}
	err = fmt.Errorf("compact %s from %d: %w", l.chain.Dir, d.from, err)
	switch {
	case l.chain.Deleting && !errors.Is(err, env.ErrIO):
		return cleaned, ErrInterrupted // err may only mean that the deletion renamed the files
	case errors.Is(err, errCorruptBatch):
		l.compaction.uncleanable = fmt.Errorf("%w: %w", ErrUncleanable, err)
		return cleaned, l.compaction.uncleanable
	case errors.Is(err, errReadFailed):
		l.compaction.backoffUntil = c.home.Clock.Now().Plus(readErrorBackoff)
		return cleaned, fmt.Errorf("%w: %w", ErrPutOff, err)
	case !errors.Is(err, ErrInterrupted) && !errors.Is(err, env.ErrNoSpace):
		l.home.Journal.Fail(err)
	}
	return cleaned, err
}

// Reasons why a pass cannot read part of a log: the bytes are corrupt, or the read failed.
var (
	errCorruptBatch = errors.New("unreadable batch")
	errReadFailed   = errors.New("disk read failed")
)

// errFull ends a scan when the key map is full.
var errFull = errors.New("the key map is full")

// classifyReadError wraps an error in errReadFailed or errCorruptBatch, unless it is transient.
func classifyReadError(err error) error {
	if fileio.IsTransient(err) {
		return err
	}
	if errors.Is(err, env.ErrIO) {
		return fmt.Errorf("%w: %w", errReadFailed, err)
	}
	return fmt.Errorf("%w: %w", errCorruptBatch, err)
}

// pass is one compaction of one log.
type pass struct {
	cleaner    *Cleaner
	log        *Log
	task       *task.Task
	generation int
	hold       func() bool
	// [from, end) is the dirty range; end is lowered if the key map fills up. done is the offset up to
	// which the pass has compacted the log.
	from, end, done kafka.Offset
	keys            *compact.KeyMap
	keysSeen        int64
	keyBytes        int64
	filter          compact.Thinning
	// lastOffset is the last offset of the last batch below end. That batch is retained even if all of
	// its records are removed; see keepsHeader.
	lastOffset kafka.Offset
	// upTo is the high watermark or last stable offset; see Log.Dirt. lastMapped has each producer's
	// last offset in the dirty part.
	upTo       kafka.Offset
	lastMapped map[kafka.ProducerID]kafka.Offset
	// scanning is the segment that scan holds open, or nil.
	scanning *segment.Segment
	// sinceYield counts the bytes read and written since the pass last yielded.
	sinceYield int64
	// keepHeaders has the result of keepsHeader for each batch of the current chunk.
	keepHeaders []bool
	// mapped tracks which batches belong to aborted transactions while mapKeys fills the key map.
	mapped compact.Transactions
	// out buffers the writes to the last output segment.
	out []byte
}

// run fills the key map from the dirty part, and then rewrites every segment that starts below the
// end of that part.
func (p *pass) run() error {
	c, l := p.cleaner, p.log
	p.done = p.from
	secret := compact.Secret{Low: c.random.Uint64(), High: c.random.Uint64()}
	if c.keys == nil {
		c.keys = compact.NewKeyMap(c.config.KeyMapBytes, c.config.LoadFactor)
	}
	p.keys = c.keys
	if p.end > l.durable.Base {
		// Only segments before the durable point may be replaced, because recovery replays the journal
		// from there.
		if err := l.Checkpoint(p.task); err != nil {
			return err
		}
	}
	p.end = min(p.end, l.durable.Base)
	if p.from >= p.end {
		return p.check()
	}
	p.keys.Reset(secret, p.from, p.end)
	if err := p.mapKeys(); err != nil {
		return err
	}
	p.keysSeen, p.keyBytes = p.keys.Keys(), p.keys.Bytes()
	now, retentionMs := l.horizonTimes()
	p.filter = compact.Thinning{Keys: p.keys, End: p.end, Now: now,
		DeleteRetentionMs: retentionMs, Work: &c.work,
		Replicated: l.config.Replicated, FirstDirty: l.compaction.firstDirty}
	if err := p.rewrite(); err != nil {
		return err
	}
	p.done = p.end
	l.compaction.held, l.compaction.released = p.filter.Held, false
	return nil
}

// mapKeys records the latest offset of each key in the dirty part, until the key map is full.
func (p *pass) mapKeys() error {
	end, full := p.from, false
	for _, s := range p.segments(p.from, p.end) {
		position, err := p.startPosition(s)
		if err == nil {
			err = p.expectAborted(&p.mapped, max(s.Base, p.from), s.Next)
		}
		if err != nil {
			return err
		}
		err = p.scan(s, position, func(at int64, chunk []byte) error {
			err := p.visitOnWorker(s, at, chunk, func(b batch.Batch) error {
				if b.ProducerID() >= 0 && !b.IsControl() {
					p.lastMapped[b.ProducerID()] = b.LastOffset()
				}
				if full || b.NextOffset() <= p.from || p.skipsKeys(b) {
					return nil
				}
				// An error means a malformed batch, which the rewrite retains and reports.
				end, _ = p.keys.Note(b, p.from, p.end, &p.cleaner.work)
				full = end < min(b.NextOffset(), p.end)
				return nil
			})
			if err == nil && full {
				err = errFull
			}
			return err
		})
		if err != nil && !errors.Is(err, errFull) {
			return err
		}
		p.lastOffset = s.Next - 1
		if full {
			p.end = end
			return nil
		}
	}
	return nil // All keys fit. Keep p.end even if the last batch ends earlier, before an offset gap.
}

// segments returns the closed segments that overlap [from, end).
func (p *pass) segments(from, end kafka.Offset) []*segment.Segment {
	chain := p.log.chain.Segments
	first := p.log.chain.Find(from)
	last := first
	for last < len(chain)-1 && chain[last].Base < end {
		last++
	}
	return slices.Clone(chain[first:last])
}

// startPosition returns a position in a segment at or before its first dirty batch.
func (p *pass) startPosition(s *segment.Segment) (int64, error) {
	if p.from <= s.Base || s.Retired {
		return 0, nil
	}
	s.Acquire()
	defer s.Release()
	w := s.NewWalker(p.task)
	position, err := s.PositionBefore(&w, p.from)
	if err != nil {
		return 0, classifyReadError(err)
	}
	return position, nil
}

// scan reads a segment from a position on, and calls visit with each chunk of complete batches and
// its position. It does not check their CRCs.
func (p *pass) scan(
	s *segment.Segment, position int64, visit func(at int64, chunk []byte) error,
) error {
	if err := p.check(); err != nil || s.Retired {
		return errors.Join(err, interruptedIf(s.Retired))
	}
	s.Acquire()
	defer s.Release()
	p.scanning = s
	defer func() { p.scanning = nil }()
	s.Pool.Pace(p.task)
	if err := p.check(); err != nil {
		return err
	}
	if err := s.Open(); err != nil {
		return err
	}
	r := batchfile.Reader{File: s.File, End: s.Size, Task: p.task, Buffer: p.cleaner.buffer,
		Step: max(p.cleaner.config.ReadBytes, cleanReadBytesMin)}
	defer func() { p.cleaner.buffer = r.Buffer }()
	for at, next := position, s.Base; at < r.End; {
		if _, err := r.At(at); err != nil {
			return classifyReadError(batchfile.WrapError(s.Name, at, err))
		}
		chunk := batchfile.CompletePrefix(r.Buffered(at))
		var err error
		next, err = p.log.checkHeaders(s, index.Boundary{Base: next, Position: at}, chunk)
		if err == nil {
			err = p.log.compareDigests(p.task, s, digest.Range{From: at, End: at + int64(len(chunk))})
		}
		if err != nil {
			return cmp.Or(p.check(), classifyReadError(err))
		}
		if err := visit(at, chunk); err != nil {
			return err
		}
		at += int64(len(chunk))
		if err := p.pace(int64(len(chunk))); err != nil {
			return err
		}
	}
	return nil
}

// visitOnWorker checks and visits each batch of a chunk on a worker thread. visit may use the
// memory of the pass, but must not access the log. Compacting in steps on the shard instead raised
// the p99 produce latency on two busy cores from 190 to 820 ms.
func (p *pass) visitOnWorker(
	s *segment.Segment, at int64, chunk []byte, visit func(batch.Batch) error,
) error {
	var err error
	p.log.home.OnWorker(p.task, func() {
		for len(chunk) > 0 {
			var b batch.Batch
			var rest []byte
			if b, rest, err = batch.Next(chunk); err == nil {
				err = b.Check()
			}
			if err == nil {
				err = visit(b)
			}
			if err != nil {
				return
			}
			at += int64(len(b))
			chunk = rest
		}
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errCorruptBatch, batchfile.WrapError(s.Name, at, err))
	}
	return p.check()
}

// pace accounts for bytes that were read or written. After each step it yields, and sleeps as long
// as the rate limit requires.
func (p *pass) pace(bytes int64) error {
	c := p.cleaner
	if rate := c.config.BytesPerSecondMax; rate > 0 {
		spent := time.Duration(bytes) * time.Second / time.Duration(rate)
		c.throttledUntil = max(c.throttledUntil, p.task.Now()).Plus(spent)
	} else {
		c.throttledUntil = 0
	}
	if p.sinceYield += bytes; p.sinceYield < int64(p.log.home.limits.cleanStepBytes) {
		return nil
	}
	p.sinceYield = 0
	p.task.Yield()
	for p.check() == nil && p.task.Now() < c.throttledUntil {
		p.task.SleepUntil(min(c.throttledUntil, p.task.Now().Plus(cleanPauseMax)))
		if c.config.BytesPerSecondMax == 0 {
			c.throttledUntil = 0 // the limit was removed during the sleep
		}
	}
	return p.check()
}

// check returns ErrInterrupted if the log has changed so that the pass must stop. That includes the
// deletion of the segment being read, whose disk space a throttled pass would otherwise hold.
func (p *pass) check() error {
	l := p.log
	if err := l.home.Journal.Failed(); err != nil {
		return err
	}
	return interruptedIf(l.closed || l.failed != nil || l.compaction.forbidden > 0 ||
		l.compaction.generation != p.generation || l.move.copying ||
		p.scanning != nil && p.scanning.Retired)
}

func interruptedIf(interrupted bool) error {
	if interrupted {
		return ErrInterrupted
	}
	return nil
}
