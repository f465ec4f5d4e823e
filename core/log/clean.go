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
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

const (
	// cleanStepBytes is how much of a log a step of a pass reads or writes before
	// other tasks have their turn: some ten microseconds of copying.
	cleanStepBytes = 64 << 10
	// cleanPauseMax is how long a pass sleeps at a time when it is throttled, so that
	// it soon takes note that its log is gone.
	cleanPauseMax = time.Second
	// cleanReadBytesMin is the least that is read at a time.
	cleanReadBytesMin = 4 << 10
)

// CleanerConfig is what the node's log.cleaner settings leave for one shard.
type CleanerConfig struct {
	// KeyMapBytes is the memory for keys: log.cleaner.dedupe.buffer.size.
	KeyMapBytes int64
	// LoadFactor is log.cleaner.io.buffer.load.factor.
	LoadFactor compact.LoadFactor
	// BytesPerSecondMax is log.cleaner.io.max.bytes.per.second, of reads and writes
	// together; 0 is no limit.
	BytesPerSecondMax int64
	// ReadBytes is how much of a segment is read at a time.
	ReadBytes int64
}

// Cleaner compacts the logs of a shard, one at a time.
type Cleaner struct {
	home   *Home
	random env.Random
	config CleanerConfig
	// keys is the map of the last pass, whose memory the next one uses again.
	keys *compact.KeyMap
	work compact.Work
	// paidUntil is when what was read and written so far is within the limit.
	paidUntil kafka.Instant
	// buffer is what was read, left what stays of it.
	buffer, left []byte
}

// NewCleaner makes a shard's cleaner. random is for the secret of each pass.
func NewCleaner(home *Home, random env.Random, config CleanerConfig) *Cleaner {
	return &Cleaner{home: home, random: random, config: config}
}

// SetConfig gives the cleaner other limits: the rate at once, the rest from the next
// pass on.
func (c *Cleaner) SetConfig(config CleanerConfig) { c.config, c.keys = config, nil }

// Rest gives back the memory that passes leave to the next one, when none is due.
func (c *Cleaner) Rest() { c.keys, c.work, c.buffer, c.left = nil, compact.Work{}, nil, nil }

// Cleaned is what a pass has done.
type Cleaned struct {
	// From and End are the offsets [From, End) that were dirty and are compacted now.
	From, End kafka.Offset
	Stats     compact.Stats
	// Keys is how many keys the dirty part had, KeyMapBytes what they took.
	Keys, KeyMapBytes int64
}

// Clean compacts a log once: what Dirt has found, or as much of it as the key map has room
// for. Other tasks have their turns meanwhile: the shard reads and writes in small steps,
// and records are looked into beside it. The log must have a Dirt that is Due.
//
// Errors: ErrUncleanable, ErrPutOff and ErrInterrupted; env.ErrNoSpace, the disk has no room for
// the compacted copy now, and nothing is wrong with the log; others wrap env.ErrIO, the
// log directory has failed. In each case the log is whole.
func (c *Cleaner) Clean(t *task.Task, l *Log, d Dirt) (Cleaned, error) {
	return c.CleanReplica(t, l, d, func() bool { return false })
}

// CleanReplica is Clean for a log that has other replicas. No tombstone or transaction marker
// leaves the log while hold returns true, even if the pass began earlier. hold must not wait.
func (c *Cleaner) CleanReplica(t *task.Task, l *Log, d Dirt, hold func() bool) (Cleaned, error) {
	assert.That(d.dirty > 0 && d.end <= d.upTo,
		"C-NotAboveHW: only records below the high watermark are compacted")
	p := &pass{cleaner: c, log: l, task: t, cuts: l.compaction.cuts, from: d.from, end: d.end,
		upTo: d.upTo, lastMapped: map[kafka.ProducerID]kafka.Offset{}, hold: hold}
	l.compaction.running = true
	err := p.run()
	l.compaction.running = false
	l.dropMade()
	cleaned := Cleaned{From: d.from, End: p.done, Stats: p.thin.Stats,
		Keys: p.keysSeen, KeyMapBytes: p.keyBytes}
	if err == nil {
		return cleaned, nil
	}
	err = fmt.Errorf("compact %s from %d: %w", l.chain.Dir, d.from, err)
	switch {
	case l.chain.Deleting && !errors.Is(err, env.ErrIO):
		return cleaned, ErrInterrupted // its files may have lost their names
	case errors.Is(err, errUnreadable):
		l.compaction.uncleanable = fmt.Errorf("%w: %w", ErrUncleanable, err)
		return cleaned, l.compaction.uncleanable
	case errors.Is(err, errUnread):
		l.compaction.putOffUntil = c.home.Clock.Now().Plus(putOffFor)
		return cleaned, fmt.Errorf("%w: %w", ErrPutOff, err)
	case !errors.Is(err, ErrInterrupted) && !errors.Is(err, env.ErrNoSpace):
		l.home.Journal.Fail(err)
	}
	return cleaned, err
}

// What may be wrong with a part of a log: its bytes make no sense, or there are none to
// be had from the disk.
var (
	errUnreadable = errors.New("unreadable batch")
	errUnread     = errors.New("disk read failed")
)

// errFull ends a scan when the key map is full.
var errFull = errors.New("the key map is full")

// unreadOr tells the two apart.
func unreadOr(err error) error {
	if fileio.IsTransient(err) {
		return err
	}
	if errors.Is(err, env.ErrIO) {
		return fmt.Errorf("%w: %w", errUnread, err)
	}
	return fmt.Errorf("%w: %w", errUnreadable, err)
}

// pass is one compaction of one log.
type pass struct {
	cleaner *Cleaner
	log     *Log
	task    *task.Task
	cuts    int
	hold    func() bool
	// from and end are as in Dirt; end comes down when the map is full. done is how far
	// the log is compacted.
	from, end, done kafka.Offset
	keys            *compact.KeyMap
	keysSeen        int64
	keyBytes        int64
	thin            compact.Thinning
	// lastOffset is that of the last batch below end: its place is kept.
	lastOffset kafka.Offset
	// upTo is as in Dirt. lastMapped is where each producer's batches end in the dirty part.
	upTo       kafka.Offset
	lastMapped map[kafka.ProducerID]kafka.Offset
	// sinceYield is how much was read and written since other tasks had their turn.
	sinceYield int64
	// places says of each batch at hand whether its place is kept.
	places []bool
	// mapped follows the transactions of the batches whose keys are mapped.
	mapped compact.Transactions
	// out is what is to be written to the last of the segments being made.
	out []byte
}

// run maps the keys of the dirty part, then thins every segment below its end.
func (p *pass) run() error {
	c, l := p.cleaner, p.log
	p.done = p.from
	secret := compact.Secret{Low: c.random.Uint64(), High: c.random.Uint64()}
	if c.keys == nil {
		c.keys = compact.NewKeyMap(c.config.KeyMapBytes, c.config.LoadFactor)
	}
	p.keys = c.keys
	if p.end > l.durable.Base {
		// Only what is durable in the files is replaced: recovery puts what the journal
		// has behind that.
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
	p.thin = compact.Thinning{Keys: p.keys, End: p.end, Now: c.home.Clock.Wall(),
		DeleteRetentionMs: l.config.DeleteRetentionMs, Work: &c.work,
		Replicated: l.config.Replicated, FirstDirty: l.compaction.firstDirty}
	if err := p.rewrite(); err != nil {
		return err
	}
	p.done = p.end
	l.compaction.held, l.compaction.released = p.thin.Held, false
	return nil
}

// mapKeys notes the newest offset of each key of the dirty part, until the map is full.
func (p *pass) mapKeys() error {
	end, full := p.from, false
	for _, s := range p.segments(p.from, p.end) {
		position, err := p.begin(s)
		if err == nil {
			err = p.expectAborted(&p.mapped, max(s.Base, p.from), s.Next)
		}
		if err != nil {
			return err
		}
		err = p.scan(s, position, func(at int64, lot []byte) error {
			err := p.beside(s, at, lot, func(b batch.Batch) (err error) {
				if b.ProducerID() >= 0 && !b.IsControl() {
					p.lastMapped[b.ProducerID()] = b.LastOffset()
				}
				if full || b.NextOffset() <= p.from || p.passesOver(b) {
					return nil
				}
				end, err = p.keys.Note(b, p.from, p.end, &p.cleaner.work)
				full = err == nil && end < min(b.NextOffset(), p.end)
				return err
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
	return nil // behind the last batch there may be a gap
}

// segments are those that have something in a range of offsets.
func (p *pass) segments(from, end kafka.Offset) []*segment.Segment {
	chain := p.log.chain.Segments
	first := p.log.chain.Find(from)
	last := first
	for last < len(chain)-1 && chain[last].Base < end {
		last++
	}
	return slices.Clone(chain[first:last])
}

// begin is where the first batch of a segment is that is of interest.
func (p *pass) begin(s *segment.Segment) (int64, error) {
	if p.from <= s.Base || s.Retired {
		return 0, nil
	}
	s.Acquire()
	defer s.Release()
	w := s.NewWalker(p.task)
	position, err := s.PositionBefore(&w, p.from)
	if err != nil {
		return 0, unreadOr(err)
	}
	return position, nil
}

// scan reads a segment from a position on, and visits all that it has read at a time:
// the batches that are whole, from at on. They were not checked.
func (p *pass) scan(
	s *segment.Segment, position int64, visit func(at int64, lot []byte) error,
) error {
	if err := p.check(); err != nil || s.Retired {
		return errors.Join(err, interruptedIf(s.Retired))
	}
	s.Acquire()
	defer s.Release()
	s.Pool.Pace(p.task)
	if err := s.Open(); err != nil {
		return err
	}
	r := batchfile.Reader{File: s.File, End: s.Size, Task: p.task, Buffer: p.cleaner.buffer,
		Step: max(p.cleaner.config.ReadBytes, cleanReadBytesMin)}
	defer func() { p.cleaner.buffer = r.Buffer }()
	for at, next := position, s.Base; at < r.End; {
		if _, err := r.At(at); err != nil {
			return unreadOr(batchfile.WrapError(s.Name, at, err))
		}
		lot := batchfile.CompletePrefix(r.Buffered(at))
		var err error
		if next, err = p.log.checkPlaces(s, index.Boundary{Base: next, Position: at}, lot); err != nil {
			return cmp.Or(p.check(), unreadOr(err))
		}
		if err := visit(at, lot); err != nil {
			return err
		}
		at += int64(len(lot))
		if err := p.pace(int64(len(lot))); err != nil {
			return err
		}
	}
	return nil
}

// beside checks and visits each batch of a lot beside the shard: the visitor may use the
// pass's own memory, and nothing of the log.
func (p *pass) beside(
	s *segment.Segment, at int64, lot []byte, visit func(batch.Batch) error,
) error {
	var err error
	p.log.home.Beside(p.task, func() {
		for len(lot) > 0 {
			var b batch.Batch
			var rest []byte
			if b, rest, err = batch.Next(lot); err == nil {
				err = b.Check()
			}
			if err == nil {
				err = visit(b)
			}
			if err != nil {
				return
			}
			at += int64(len(b))
			lot = rest
		}
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreadable, batchfile.WrapError(s.Name, at, err))
	}
	return p.check()
}

// pace counts what was read or written, and lets others have their turn after a step.
func (p *pass) pace(bytes int64) error {
	c := p.cleaner
	if rate := c.config.BytesPerSecondMax; rate > 0 {
		spent := time.Duration(bytes) * time.Second / time.Duration(rate)
		c.paidUntil = max(c.paidUntil, p.task.Now()).Plus(spent)
	} else {
		c.paidUntil = 0
	}
	if p.sinceYield += bytes; p.sinceYield < int64(p.log.home.limits.cleanStepBytes) {
		return nil
	}
	p.sinceYield = 0
	p.task.Yield()
	for p.check() == nil && p.task.Now() < c.paidUntil {
		p.task.SleepUntil(min(c.paidUntil, p.task.Now().Plus(cleanPauseMax)))
		if c.config.BytesPerSecondMax == 0 {
			c.paidUntil = 0 // the limit was taken away meanwhile
		}
	}
	return p.check()
}

// check reports whether the pass still makes sense: ErrInterrupted if not.
func (p *pass) check() error {
	l := p.log
	if err := l.home.Journal.Failed(); err != nil {
		return err
	}
	return interruptedIf(l.closed || l.failed != nil || l.compaction.forbidden > 0 ||
		l.compaction.cuts != p.cuts || l.move.copying)
}

func interruptedIf(interrupted bool) error {
	if interrupted {
		return ErrInterrupted
	}
	return nil
}
