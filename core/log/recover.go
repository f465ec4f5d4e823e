package log

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/order"
	"odradek/core/task"
)

// Recovered is what Recover found in a log directory.
type Recovered struct {
	// Journal says what the journals held.
	Journal journal.Summary
	// Logs are the partitions, by topic id and partition.
	Logs []*RecoveredLog
	// Leftovers are directories that deletions or creations left unfinished:
	// give them to RemoveLeftover.
	Leftovers []string
	// Futures are the incomplete copies that Apache Kafka has left of replicas in other directories.
	Futures []string
	// Strays are directories named like a partition's that could not be told
	// whose they are. They are left alone.
	Strays []string
	// TornSegments has one file name for each shard whose last commit was discarded because a batch
	// in that file is incomplete.
	TornSegments []string
	// Missing are logs that have records in the journal but no directory. They
	// stay missing in the runs to come: who made them anew would hide the loss.
	Missing []kafka.TopicPartition
	// missing is what is known of them: it is kept from run to run.
	missing []*RecoveredLog
	kafka   checkpoints
	// FromKafka is set when there were logs, and no run of this node has served them.
	FromKafka bool
	// Clean is set when the directory was left in order, by Kafka or by a node of ours;
	// BrokerEpoch is then that of the broker who did.
	Clean       bool
	BrokerEpoch kafka.BrokerEpoch
	// Corrected names the checkpoint and marker files in which a flipped bit was corrected.
	Corrected []string
	// Ignored names the malformed checkpoint files whose offsets are not needed.
	Ignored []string
	// Restored counts the deferred logs whose directories were completed from the journal.
	Restored int
	// Spent is how long it took.
	Spent Spent
}

// Spent is where a recovery's time went.
type Spent struct {
	// Replay went into reading the journals, and putting into the files what
	// they have beyond them.
	Replay time.Duration
	// Logs went into finding the logs, looking at their files and making those
	// durable that need it.
	Logs time.Duration
}

// RecoveredLog is one log, ready to be opened.
type RecoveredLog struct {
	Topic     string
	Partition kafka.TopicPartition
	Dir       string
	// Err is why the log must stay offline, or nil. It wraps ErrCorrupt and
	// says which file and where.
	Err error

	// state is nil after Release.
	state *logstate.State
	// stateBytes is how long the State is that Begin wrote.
	stateBytes int
	// known is set when the journal or its base has a State of the log,
	// deleted when the log was deleted after that.
	known   bool
	deleted bool
	// newest is the log's newest entry that did something to its files: it is
	// pending when it is above state.syncedSequence.
	newest journal.Sequence
	// bypassed is its newest Header entry, and bypassedTo where that batch ends in its segment.
	bypassed   journal.Sequence
	bypassedTo int64
	// bases are the base offsets of the log's segments, and start is its
	// logStartOffset, when all of the journal is taken into account.
	bases []kafka.Offset
	start kafka.Offset
	// live is the log's state as far as replay has come; chain its files once
	// they had to be opened.
	live  *logstate.State
	chain *segment.Chain
	// listing is the directory as it was inspected, or nil. It and live are dropped after recovery.
	listing files
	// absent is set for a deferred log that has no directory and needs none.
	absent bool
	// shortIndex is set when a .txnindex does not have what it should.
	shortIndex bool
	// rebuilt are the files that were rebuilt. renamed is set if the journal has another topic ID.
	rebuilt []string
	renamed bool
	// passed are segments below the first one, from which its producers were learnt. They stay until
	// the log is opened: before that, another recovery may need them again.
	passed []kafka.Offset
	// touched is set when files were changed or may not be durable.
	touched bool
	// hasSnapshot is set when there is a producer snapshot of its end.
	hasSnapshot bool
	// hasEpochs is set when leader-epoch-checkpoint has the leader epochs of the state.
	hasEpochs bool
	// kafkaLeft is what Kafka's checkpoints say of a log that no journal knows.
	kafkaLeft Left
}

// LogStartOffset is the first offset of the recovered log.
func (r *RecoveredLog) LogStartOffset() kafka.Offset { return r.state.LogStartOffset }

// LogEndOffset is the end of the recovered log.
func (r *RecoveredLog) LogEndOffset() kafka.Offset { return r.state.End.Offset }

// Release frees the recovered state of a log that has been opened. Afterwards only the exported
// fields may be used, and Recovered.Left omits the log.
func (r *RecoveredLog) Release() { r.state, r.bases = nil, nil }

func (r *RecoveredLog) pending() bool { return r.newest > r.state.SyncedSequence }

// Find returns a partition's log.
func (r *Recovered) Find(partition kafka.TopicPartition) (*RecoveredLog, bool) {
	i, ok := slices.BinarySearchFunc(r.Logs, partition,
		func(l *RecoveredLog, p kafka.TopicPartition) int { return l.Partition.Compare(p) })
	if !ok {
		return nil, false
	}
	return r.Logs[i], true
}

// Recover makes the log directory whole again after the last run, however it
// ended: it gives the segments what the journals have beyond them, and makes
// everything durable. It is called once at boot, before Begin and before any
// shard opens a log. It changes nothing that a second call would miss, so it may
// itself be cut short.
//
// A corrupted journal, and a log whose files are damaged while the journal has
// records for it that can't be put anywhere, are errors: the node must not
// start, or it would lose what it has acknowledged. The metadata log is only left
// offline: the caller must not call Begin unless it can fetch that log again.
func Recover(t *task.Task, disk env.Disk) (*Recovered, error) { return RecoverWithin(t, disk, 0) }

// RecoverWithin is Recover with a limit on the open files of logs, or 0 for none.
func RecoverWithin(t *task.Task, disk env.Disk, filesMax int) (*Recovered, error) {
	r := &recovery{
		disk: disk, files: segment.NewPool(disk, 0), task: t, found: &Recovered{},
		logs: order.NewMap[kafka.TopicPartition, *RecoveredLog](kafka.TopicPartition.Compare),
	}
	r.files.SetLimit((filesMax+1)/2, nil, nil)
	if err := r.run(); err != nil {
		return nil, fmt.Errorf("recover the log directory: %w", err)
	}
	return r.found, nil
}

// recovery is a Recover under way.
type recovery struct {
	disk  env.Disk
	files *segment.Pool
	task  *task.Task
	found *Recovered
	last  lastCommits
	// lastUsed is the segment of this task's last call of use.
	lastUsed *segment.Segment
	// stopped is set when the last run ended in good order: see checkLeft.
	stopped bool
	// served is set if a run of this node has served the directory.
	served bool
	// marker is the text of the clean shutdown marker.
	marker string
	// known is the name of what the last run has left of the logs.
	known string
	// transactional is set when somebody may have written transactions to the directory.
	transactional bool
	// before has the States that are not believed any more; see rememberProducers.
	before map[kafka.TopicPartition]*logstate.State
	logs   *order.Map[kafka.TopicPartition, *RecoveredLog]
	// byName is the index of namesakes, built at its first call.
	byName map[string][]*RecoveredLog
}

func (r *recovery) run() (err error) {
	began := r.now()
	past, err := journal.Find(r.task, r.disk)
	if err != nil {
		return err
	}
	defer past.Close()
	r.stopped, r.served, r.known = past.Stopped(), past.Served(), past.Name()
	if err := r.readCleanShutdown(past); err != nil {
		return err
	}
	if r.found.Journal, err = past.Survey(r.task, r.survey); err != nil {
		return err
	}
	served := r.served && r.logs.Len() > 0
	surveyed := r.now()
	if err := r.findLogs(); err != nil {
		return err
	}
	r.found.FromKafka = !served && len(r.found.kafka.recovery) > 0
	found := r.now()
	if err := r.resolveCommits(); err != nil {
		return err
	}
	if err := r.restoreDeferred(); err != nil {
		return err
	}
	again, err := past.Visit(r.task, r.apply)
	if err != nil {
		return err
	}
	if !slices.Equal(again.Shards, r.found.Journal.Shards) {
		return fmt.Errorf("%w: two reads returned different contents", journal.ErrCorrupt)
	}
	applied := r.now()
	for partition, l := range r.logs.Entries() {
		if l.Dir != "" {
			r.found.Logs = append(r.found.Logs, l)
		} else if l.known && !l.deleted {
			l.Err = &MissingError{"its directory is missing, but the journal has records for it"}
			r.found.Missing = append(r.found.Missing, partition)
			r.found.missing = append(r.found.missing, l)
		}
	}
	if err := r.finishAll(); err != nil {
		return err
	}
	r.found.Spent = Spent{
		Replay: surveyed.Since(began) + applied.Since(found),
		Logs:   found.Since(surveyed) + r.now().Since(applied),
	}
	return nil
}

// now is the time at the beginning of another turn: within one, it stands still.
func (r *recovery) now() kafka.Instant {
	r.task.Yield()
	return r.task.Now()
}

// findLogs finds out which logs there are, and what Kafka's checkpoints say.
func (r *recovery) findLogs() (err error) {
	said := &r.found.kafka
	if said.recovery, err = r.readOffsets(filename.RecoveryPoints); err != nil {
		return err
	}
	if said.starts, err = r.readOffsets(filename.LogStartOffsets); err != nil {
		return err
	}
	if said.cleaned, err = r.readOffsets(filename.CleanerOffsets); err != nil {
		return err
	}
	if err := r.readDirectories(); err != nil {
		return err
	}
	return r.finishSwaps()
}

// finishAll finishes every log that was found.
func (r *recovery) finishAll() error {
	errs := make([]error, len(r.found.Logs))
	task.Each(r.task, "recover a log", len(errs), r.finishedAtATime(), func(t *task.Task, i int) {
		own := *r
		own.task, own.lastUsed = t, nil
		l := r.found.Logs[i]
		errs[i] = own.finish(l)
		l.live, l.listing = nil, nil
	})
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// survey is the first pass over the journals: it learns each log's last State.
func (r *recovery) survey(e journal.Entry) error {
	if e.InDoubt {
		r.last.hold(e)
		return nil
	}
	if e = unhide(e); e.Kind == journal.Nothing {
		return nil
	}
	l, _ := r.logs.Get(e.Log)
	if l == nil {
		l = &RecoveredLog{Partition: e.Log, state: new(logstate.State), live: new(logstate.State)}
		r.logs.Put(e.Log, l)
	}
	if e.Kind == journal.Delete {
		// A live log has its newest State in the journal or the base, so one that
		// has none is the one that was deleted.
		l.deleted = l.deleted || !l.known || uint64(e.Base) == l.state.Incarnation
		return nil
	}
	switch e.Kind {
	case journal.State:
		s, err := logstate.Decode(e.Data)
		if err != nil {
			return fmt.Errorf("%w: log %v: %w", journal.ErrCorrupt, e.Log, err)
		}
		if s.Incarnation != l.state.Incarnation {
			l.start = 0
		}
		*l.state, l.known, l.deleted = s, true, false
		if s.Truncated {
			l.newest = e.Sequence
		}
		l.start, l.bases = max(l.start, s.LogStartOffset), l.bases[:0]
		for _, known := range s.Segments {
			if len(l.bases) == 1 && known.Base <= l.start {
				l.bases = l.bases[:0] // the one before is wholly below the start
			}
			l.bases = append(l.bases, known.Base)
		}
	case journal.Header, journal.UnsyncedHeader:
		_, size, err := headerOf(&e)
		if err != nil {
			return err
		}
		l.newest, l.bypassed, l.bypassedTo = e.Sequence, e.Sequence, int64(e.Position)+size
	case journal.Data:
		l.newest = e.Sequence
		if n := len(l.bases); n == 0 || l.bases[n-1] < e.Base {
			l.bases = append(l.bases, e.Base)
		}
	case journal.LogStart:
		l.newest = e.Sequence
		l.start = max(l.start, e.Base)
		first := kafka.Offset(e.Position)
		l.bases = slices.DeleteFunc(l.bases, func(b kafka.Offset) bool { return b < first })
		if len(l.bases) == 0 {
			l.bases = append(l.bases, first)
		}
	default:
		return fmt.Errorf("%w: log %v: entry %d has type %d, which this version does not support",
			journal.ErrCorrupt, e.Log, e.Sequence, e.Kind)
	}
	return nil
}

// apply is the second pass: it brings each log's state up to date and gives its
// files what they lack.
func (r *recovery) apply(e journal.Entry) error {
	if e = unhide(e); e.Kind == journal.Nothing || r.last.discards(&e) {
		return nil
	}
	l, _ := r.logs.Get(e.Log)
	if l.Dir == "" || l.deleted || l.Err != nil {
		return nil
	}
	pending := e.Sequence > l.state.SyncedSequence
	switch e.Kind {
	case journal.State:
		s, err := logstate.Decode(e.Data)
		if err != nil {
			return fmt.Errorf("%w: log %v: %w", journal.ErrCorrupt, e.Log, err)
		}
		if s.Incarnation == l.live.Incarnation {
			s.LogStartOffset = max(s.LogStartOffset, l.live.LogStartOffset)
		}
		s.Swapping = nil // finishSwaps has seen to the newest
		*l.live = s
		if pending && s.Truncated && FlushPolicy(s.Policy) == Durable {
			l.Err = r.applyTruncate(l, s.End)
		}
	case journal.LogStart:
		l.live.LogStartOffset = max(l.live.LogStartOffset, e.Base)
	case journal.Data:
		b := batch.Batch(e.Data)
		if err := b.Check(); err != nil {
			return fmt.Errorf("%w: %s: %w", journal.ErrCorrupt, l.Dir, err)
		}
		l.live.Apply(b, l.live.End.Offset)
		if pending && e.Base >= l.bases[0] {
			l.Err = r.applyData(l, b,
				logstate.Location{Base: e.Base, Position: int64(e.Position), Offset: b.BaseOffset()})
		}
		l.live.End = logstate.Location{Base: e.Base, Position: int64(e.Position) + int64(len(b)),
			Offset: b.NextOffset()}
	case journal.Header, journal.UnsyncedHeader:
		header, size, err := headerOf(&e)
		if err != nil {
			return err
		}
		l.live.Apply(header, l.live.End.Offset)
		if pending && e.Base >= l.bases[0] {
			l.Err = r.applyHeader(l, header, logstate.Location{Base: e.Base, Position: int64(e.Position),
				Offset: header.BaseOffset()})
		}
		l.live.End = logstate.Location{Base: e.Base, Position: int64(e.Position) + size,
			Offset: header.NextOffset()}
	}
	if l.Err != nil && fileio.IsDiskError(l.Err) {
		return l.Err
	}
	return r.files.Trim(r.task)
}

// applyData puts a batch where it was.
func (r *recovery) applyData(l *RecoveredLog, b batch.Batch, at logstate.Location) error {
	c, err := r.open(l)
	if err != nil {
		return err
	}
	s := c.Active()
	if at.Base > s.Base && at.Position == 0 && at.Base >= s.Next {
		if s, err = c.Add(at.Base); err != nil {
			return err
		}
		s.Created = b.MaxTimestamp()
	}
	if err := mustEndAt(s, l.Dir, at); err != nil {
		return err
	}
	l.touched = true
	if err := s.Append(b, DefaultConfig().IndexIntervalBytes, nil); err != nil {
		return err
	}
	s.WriteBehind(segment.WritebackBytesMax)
	return nil
}

func (r *recovery) applyTruncate(l *RecoveredLog, to logstate.Location) error {
	c, err := r.open(l)
	if err != nil {
		return err
	}
	// Segments that a killed process has removed are gone only from the page cache.
	l.touched, c.DirDirty = true, true
	if first := l.bases[0]; to.Base < first {
		// Where it was cut to has gone since: what was appended after the cut
		// begins with the first segment there is.
		to = logstate.Location{Base: first, Offset: first}
	}
	return c.Truncate(r.task, to.Offset, to.Base, to.Position)
}

// open opens the files of a log where they are durable.
func (r *recovery) open(l *RecoveredLog) (*segment.Chain, error) {
	if l.chain != nil {
		return l.chain, l.chain.Active().Open()
	}
	c := segment.NewChain(r.files, l.Dir)
	if l.state.Deferred {
		c.MarkUnsynced()
	}
	at := l.state.Durable
	for _, known := range l.state.Segments {
		if known.Base > at.Base || known.Base < l.bases[0] {
			continue // it has all its batches in the journal, or has gone
		}
		s := segment.New(r.files, l.Dir, known.Base)
		if known.Base == at.Base {
			at.Segment.Aborted = known.Aborted
			known = at.Segment
			if l.bypassed > l.state.SyncedSequence {
				s.BypassedTo = l.bypassedTo
			}
		}
		s.Restore(known)
		c.Segments = append(c.Segments, s)
		if err := r.openSegment(l, s, at.Recount && known.Base == at.Base); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		whole, err := s.Aborted.OpenRestored()
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		l.shortIndex = l.shortIndex || !whole
	}
	if at.Base < l.bases[0] {
		// What was durable has gone since.
		if err := r.openFirst(l, &c); err != nil {
			return nil, err
		}
	}
	if len(c.Segments) == 0 {
		return nil, fmt.Errorf("%w: %s: segment %d is not in the log's state",
			ErrCorrupt, l.Dir, at.Base)
	}
	l.chain = &c
	return l.chain, nil
}

// openFirst begins a log's chain with the first segment that has not gone. Under
// Durable all of it is in the journal; under Background it is what the file says.
func (r *recovery) openFirst(l *RecoveredLog, c *segment.Chain) error {
	first := l.bases[0]
	if FlushPolicy(l.state.Policy) == Durable {
		_, err := c.Add(first)
		return err
	}
	if err := r.producersBefore(l, first); err != nil {
		return err
	}
	l.live.Aborted = nil // all that counts is read again
	s := segment.New(r.files, l.Dir, first)
	_, err := r.openForScan(s)
	if errors.Is(err, env.ErrNotExist) {
		_, err = c.Add(first)
		return err
	}
	c.Segments = append(c.Segments, s)
	return err
}
