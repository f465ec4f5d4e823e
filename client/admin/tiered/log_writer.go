package tiered

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
)

// fileBytesMax is Kafka's default segment.bytes.
const fileBytesMax = 1 << 30

const fileMode, directoryMode = 0o640, 0o750 // as in the log directories

// logWriter writes a partition's .log files into a hidden directory, and renames that when it is
// complete. Brokers rebuild the indexes.
type logWriter struct {
	path, temporary string
	manifest        *remote.Manifest
	receipt         Receipt
	// open has the producers whose last batch is in a transaction.
	open map[kafka.ProducerID]bool

	// mutex makes discard wait for a call that its cancelled task has abandoned.
	mutex     sync.Mutex
	file      *os.File
	out       *bufio.Writer
	fileBase  kafka.Offset
	fileBytes int64
}

func newLogWriter(path string, m *remote.Manifest, receipt Receipt) (w *logWriter, err error) {
	receipt.Start, receipt.End = m.Start, m.Start
	w = &logWriter{path: path, manifest: m, receipt: receipt, open: map[kafka.ProducerID]bool{},
		out: bufio.NewWriterSize(nil, 1<<20)}
	if err = os.MkdirAll(filepath.Dir(path), directoryMode); err == nil {
		w.temporary, err = os.MkdirTemp(filepath.Dir(path), ".download-")
	}
	return w, err
}

// add writes a verified segment, and after the last one the markers of its open transactions.
func (w *logWriter) add(p *piece) error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	m, s := w.manifest, &p.segment
	// A later marker of the same producer must not decide a transaction that has lost its own.
	if (p.IsGap() || p.Base == m.RestoredEnd) && len(w.open) > 0 {
		return w.errOpenTransaction()
	}
	// A mirror's segments may be compacted to different degrees, and so lack markers.
	keepsProducers := w.receipt.Verbatim && !m.Mirror
	err := s.Each(func(b batch.Batch) error {
		if b.NextOffset() <= m.Start {
			return nil
		}
		if !keepsProducers {
			b = s.Settle(b)
		}
		if !w.receipt.Verbatim {
			b.SetLeaderEpoch(0)
		}
		if b.BaseOffset() < w.receipt.End {
			if w.file != nil {
				return fmt.Errorf("the batch at offset %d overlaps the one before", b.BaseOffset())
			}
			b = withoutRecordsBelow(b, m.Start)
		}
		return w.write(b)
	})
	if err == nil && p.End == m.End && len(w.open) > 0 {
		markers := s.Markers(m.End, m.EpochAt(m.End-1), p.Newest())
		err = markers.Each(w.write)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", w.path, err)
	}
	return nil
}

// withoutRecordsBelow removes the deleted records from the batch that contains the start offset.
// A malformed batch cannot be divided, and stays whole.
func withoutRecordsBelow(b batch.Batch, start kafka.Offset) batch.Batch {
	var codecs batch.Codecs
	var kept batch.Selection
	var block [64]batch.Outline
	outlines := b.Outlines(&codecs, math.MaxInt32)
	for some := outlines.Next(block[:]); len(some) > 0; some = outlines.Next(block[:]) {
		for i := range some {
			if b.BaseOffset()+kafka.Offset(some[i].OffsetDelta) >= start {
				kept.Keep(&some[i])
			}
		}
	}
	if outlines.Err() != nil {
		return b
	}
	if kept.Count() == 0 {
		return b.Emptied()
	}
	return codecs.Thin(nil, b, &outlines, &kept, kafka.NoTimestamp)
}

func (w *logWriter) write(b batch.Batch) (err error) {
	if w.file == nil { // its name becomes the log start offset
		err = w.roll(min(w.receipt.Start, b.BaseOffset()))
	}
	tooLarge := w.fileBytes > 0 && w.fileBytes+int64(len(b)) > fileBytesMax
	if err == nil && (tooLarge || b.LastOffset()-w.fileBase > math.MaxInt32) {
		err = w.roll(b.BaseOffset())
	}
	if err != nil {
		return err
	}
	if b.IsControl() {
		delete(w.open, b.ProducerID())
	} else if b.IsTransactional() {
		w.open[b.ProducerID()] = true
	}
	w.fileBytes += int64(len(b))
	w.receipt.End, w.receipt.Bytes = b.NextOffset(), w.receipt.Bytes+int64(len(b))
	_, err = w.out.Write(b)
	return err
}

func (w *logWriter) roll(base kafka.Offset) (err error) {
	if err := w.closeFile(); err != nil {
		return err
	}
	w.fileBase, w.fileBytes = base, 0
	return w.create(fmt.Sprintf("%020d.log", base))
}

func (w *logWriter) create(name string) (err error) {
	w.file, err = os.OpenFile(filepath.Join(w.temporary, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL,
		fileMode)
	w.out.Reset(w.file)
	return err
}

func (w *logWriter) closeFile() error {
	file := w.file
	if w.file = nil; file == nil {
		return nil
	}
	return errors.Join(w.out.Flush(), file.Sync(), file.Close())
}

// commit makes the directory durable under its final name.
func (w *logWriter) commit() (err error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if len(w.open) > 0 {
		return w.errOpenTransaction()
	}
	if w.file == nil { // an empty log keeps its end offset
		err = w.roll(w.receipt.Start)
	}
	for _, step := range []func() error{
		w.closeFile,
		func() error { return w.create(receiptFile) },
		func() error { return json.NewEncoder(w.out).Encode(w.receipt) },
		w.closeFile,
		func() error { return syncDir(w.temporary) },
		func() error { return os.Rename(w.temporary, w.path) }, // fails if the path exists
		func() error { return syncDir(filepath.Dir(w.path)) },
	} {
		if err == nil {
			err = step()
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", w.path, err)
	}
	return nil
}

func (w *logWriter) errOpenTransaction() error {
	return fmt.Errorf("write %s: the bucket lacks the end of a transaction, so only a download"+
		" that is not verbatim is possible", w.path)
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// discard removes what was not committed. Errors are ignored, because there is a more relevant one.
func (w *logWriter) discard() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.file != nil {
		_ = w.file.Close()
	}
	_ = os.RemoveAll(w.temporary)
}
