package storage

import (
	"bytes"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

// checkLog compares the recovered log with the appended batches. If a crash legally lost some
// batches, it removes them from the expected state.
func (f *Follower) checkLog(t *task.Task, l *log.Log) error {
	end := l.LogEndOffset()
	least := f.flushed
	if f.truncatingTo != kafka.NoOffset && end < least {
		// A truncation was in progress, so the log may legally end as early as its target. Lower the
		// minimum end offset accordingly; a log that ends below the target has lost data.
		f.dropFrom(max(f.truncatingTo, end))
		least = f.end()
	}
	if end < least || end > f.end() {
		f.fail("it ends at %d, and must end between %d and %d", end, least, f.end())
		return nil
	}
	at := 0
	err := f.eachBatch(t, l, func(b batch.Batch) {
		if at == len(f.sent) || !bytes.Equal(b, f.sent[at]) {
			f.fail("the batch at %d is not what the leader has sent", b.BaseOffset())
		}
		at = min(at+1, len(f.sent))
	})
	if err != nil {
		return err
	}
	f.dropFrom(end)
	f.flushed = end
	if err := f.checkTransactions(t, l); err != nil {
		return err
	}
	f.verified++
	return nil
}

// eachBatch reads the log from its beginning to its end.
func (f *Follower) eachBatch(t *task.Task, l *log.Log, visit func(batch.Batch)) error {
	for offset := kafka.Offset(0); offset < l.LogEndOffset(); {
		r, err := l.ReadCold(t, offset, l.LogEndOffset(), 1<<20, true)
		if err != nil {
			return err
		}
		some := make([]byte, r.Length)
		if _, err := r.File.ReadAt(t, some, r.Position); err != nil {
			return err
		}
		for len(some) > 0 {
			b, rest, err := batch.Next(some)
			if err != nil {
				f.fail("invalid batch at offset %d: %v", offset, err)
				return err
			}
			visit(b)
			some, offset = rest, b.NextOffset()
		}
	}
	return nil
}

// checkTransactions checks the log's aborted and open transactions.
func (f *Follower) checkTransactions(t *task.Task, l *log.Log) error {
	began := map[kafka.ProducerID]kafka.Offset{}
	var want []string
	for _, b := range f.sent {
		first, open := began[b.ProducerID()]
		if _, kind, ends := batch.ReadEnd(b); ends {
			delete(began, b.ProducerID())
			if kind == batch.Abort {
				want = append(want, fmt.Sprint(b.ProducerID(), first, b.BaseOffset()))
			}
		} else if !open {
			began[b.ProducerID()] = b.BaseOffset()
		}
	}
	found, err := l.AbortedTransactions(t, nil, 0, l.LogEndOffset())
	if err != nil {
		return err
	}
	var got []string
	for _, a := range found {
		got = append(got, fmt.Sprint(a.ProducerID, a.FirstOffset, a.LastOffset))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		f.fail("aborted transactions are %v, want %v", got, want)
	}
	if l.OpenTransactions() != len(began) {
		f.fail("%d open transactions, want %d", l.OpenTransactions(), len(began))
	}
	return nil
}

// Check crashes the follower after healing and verifies its log again.
func (f *Follower) Check() {
	r := f.run
	if r.World.Failure() != nil {
		return
	}
	killAndVerify := func(what string) {
		before := f.verified
		if f.Node.Up() {
			f.Node.Kill()
		}
		r.Await(what, harness.StepTimeout, func() bool { return f.verified > before })
	}
	killAndVerify("the follower has its log")
	if !r.Shape.BackgroundFlush {
		r.World.Plan().During(f.Node.PowerLoss)
		killAndVerify("the follower has its log after a loss of power")
	}
}
