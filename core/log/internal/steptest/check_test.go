package steptest

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// allows reports whether a crash may leave a log with these offsets. l is nil if there is none.
func (h *history) allows(l *log.Log) bool {
	if h.absent || l == nil {
		return h.absent && l == nil
	}
	start, end := l.LogStartOffset(), l.LogEndOffset()
	startFits := h.flushedStart <= start && start <= h.start
	endFits := min(h.flushedEnd, h.truncatingTo) <= end && end <= h.end
	return startFits && endFits && l.LocalStartOffset() <= h.localStart
}

// adopt checks the offsets after a recovery or a failed reset, and takes them into the model.
func (m *model) adopt(l *log.Log) error {
	candidates := append(slices.Clone(m.pending), m.history)
	i := slices.IndexFunc(candidates, func(h *history) bool { return h.allows(l) })
	if i < 0 {
		return m.mismatch(l)
	}
	m.become(candidates[i])
	if l != nil {
		m.truncate(l.LogEndOffset())
		m.start = l.LogStartOffset()
		m.localStart = l.LocalStartOffset()
		m.flushedStart = l.FlushedStartOffset()
		m.flushedEnd = l.FlushedEndOffset()
	}
	return nil
}

func (h *history) mismatch(l *log.Log) error {
	want := *h
	want.records = nil
	if l == nil {
		return fmt.Errorf("the log is gone; want %+v", want)
	}
	return fmt.Errorf("the log has start %d, local start %d and end %d; want %+v",
		l.LogStartOffset(), l.LocalStartOffset(), l.LogEndOffset(), want)
}

// check compares an idle log with the model.
func (p *process) check(t *task.Task) error {
	l, h := p.log, p.model.history
	if h.absent {
		return nil
	}
	if err := l.Failed(); err != nil {
		return fmt.Errorf("the log is offline: %w", err)
	}
	got := [...]kafka.Offset{l.FlushedStartOffset(), l.LocalStartOffset(), l.LogEndOffset()}
	if got != [...]kafka.Offset{h.start, h.localStart, h.end} || l.FlushedEndOffset() != h.end {
		return h.mismatch(l)
	}
	for i := range h.records {
		r := &h.records[i]
		if r.offset < h.localStart || h.corrupt != nil {
			continue
		}
		found, err := h.checkRecord(t, l, r)
		if err != nil {
			return fmt.Errorf("offset %d: %w", r.offset, err)
		}
		r.removed = !found
	}
	// A rebuild is for corruption: it needs batches that may have been deleted.
	if p.homes[p.model.home].Rebuilt().TransactionIndexes > 0 && !p.hadIOError() {
		return errors.New("a transaction index had to be rebuilt")
	}
	return errors.Join(h.checkEpochs(l), h.checkProducers(l))
}

// readBatch returns the first batch at or after an offset, or nil.
func readBatch(t *task.Task, l *log.Log, offset kafka.Offset) (batch.Batch, error) {
	r, err := l.ReadCold(t, offset, l.LogEndOffset(), 1, true)
	if err != nil || r.Length == 0 {
		return nil, err
	}
	return r.ReadAll(t)
}

// checkRecord reads a record as a read_committed consumer does.
func (h *history) checkRecord(t *task.Task, l *log.Log, r *record) (found bool, err error) {
	b, err := readBatch(t, l, r.offset)
	if err != nil {
		return false, err
	}
	if b == nil || b.BaseOffset() > r.offset || b.RecordCount() == 0 {
		if !r.removable && r.offset >= h.localStart {
			return false, errors.New("the record is missing")
		}
		return false, nil
	}
	if r.removed {
		return false, errors.New("a compacted record has returned")
	}
	sameHeader := b.BaseOffset() == r.offset && b.LeaderEpoch() == r.epoch &&
		b.IsControl() == r.isMarker()
	sameValue := r.isMarker() || bytes.Contains(b, r.value())
	if b.Check() != nil || !sameHeader || !sameValue {
		return false, fmt.Errorf("read %q, want %+v", []byte(b), *r)
	}
	if r.kind != transactional {
		return true, nil
	}
	return true, h.checkOutcome(t, l, r)
}

func (h *history) checkOutcome(t *task.Task, l *log.Log, r *record) error {
	want := h.isAborted(r)
	aborted, err := l.AbortedTransactions(t, nil, r.offset, r.offset+1)
	if err != nil || r.offset < h.localStart {
		return err
	}
	got := slices.ContainsFunc(aborted,
		func(a log.AbortedTransaction) bool { return a.ProducerID == r.producer })
	if got != want {
		return fmt.Errorf("aborted is %v, want %v", got, want)
	}
	return nil
}

// checkEpochs requires that an epoch ends where the first record of a later one is.
func (h *history) checkEpochs(l *log.Log) error {
	for i, r := range h.records {
		if r.offset < h.start {
			continue
		}
		if got := l.EpochAt(r.offset); got != r.epoch {
			return fmt.Errorf("offset %d has epoch %d, want %d", r.offset, got, r.epoch)
		}
		if i+1 == len(h.records) || h.records[i+1].epoch == r.epoch {
			continue
		}
		if _, end := l.EndOffsetForEpoch(r.epoch); end != h.records[i+1].offset {
			return fmt.Errorf("epoch %d ends at %d, want %d", r.epoch, end, h.records[i+1].offset)
		}
	}
	return nil
}

// checkProducers checks the state of each producer whose last record is local.
func (h *history) checkProducers(l *log.Log) error {
	known := map[kafka.ProducerID]log.ProducerSnapshot{}
	for _, p := range l.Producers() {
		known[p.ID] = p
		if p.LastOffset >= h.end {
			return fmt.Errorf("producer %+v is past the end, %d", p, h.end)
		}
	}
	seen := map[kafka.ProducerID]bool{}
	for _, r := range slices.Backward(h.records) {
		if r.kind == plain || r.offset < h.localStart || seen[r.producer] {
			continue
		}
		seen[r.producer] = true
		if open := l.InTransaction(r.producer, 0); open != (r.kind == transactional) {
			return fmt.Errorf("InTransaction is %v after %+v", open, r)
		}
		p, ok := known[r.producer]
		mayBeUnknown := r.expired || r.removable
		if r.kind != idempotent || (!ok && mayBeUnknown) {
			continue
		}
		if p.LastOffset != r.offset || p.LastSequence != kafka.Sequence(r.number) {
			return fmt.Errorf("the producer state is %+v after %+v", p, r)
		}
	}
	if got, want := l.LastStableOffset(h.end), h.stableEnd(h.end); got > want {
		return fmt.Errorf("the last stable offset is %d, want at most %d", got, want)
	}
	return nil
}

// checkFiles requires that the disks of an idle process hold only what the log needs.
func (p *process) checkFiles() (err error) {
	for i, disk := range p.disks {
		for _, e := range suite.Must(disk.List("")) {
			switch {
			case !e.Dir || e.Name == "journal" || strings.HasSuffix(e.Name, "-stray"):
			case e.Name == logDir && i == p.model.home && !p.model.absent:
				err = errors.Join(err, checkSegments(suite.Must(disk.List(logDir)), p.log))
			default:
				err = errors.Join(err, fmt.Errorf("%s is left on disk %d", e.Name, i))
			}
		}
	}
	return err
}

// checkSnapshots requires that no producer snapshot of truncated records survives a power loss.
// Recovery would trust it once other records have those offsets.
func (p *process) checkSnapshots() error {
	image := p.disks[p.model.home].PowerLoss(loseUnsynced)
	files, _ := image.List(logDir) // the directory may not be durable
	for _, e := range files {
		offset, isSnapshot := filename.Parse(e.Name, filename.SnapshotSuffix)
		if isSnapshot && offset > p.model.end {
			return fmt.Errorf("%s is beyond the log end offset %d", e.Name, p.model.end)
		}
	}
	return nil
}

func checkSegments(files []env.Entry, l *log.Log) error {
	var size int64
	for _, e := range files {
		if strings.HasSuffix(e.Name, ".tmp") || strings.HasSuffix(e.Name, ".cleaned") {
			return fmt.Errorf("%s is left", e.Name)
		}
		if strings.HasSuffix(e.Name, ".log") {
			size += e.Size
		}
	}
	if size != l.SizeBytes() {
		return fmt.Errorf("a log of %d bytes has segments of %d: %v", l.SizeBytes(), size, files)
	}
	return nil
}
