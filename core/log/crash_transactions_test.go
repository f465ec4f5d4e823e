package log_test

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// transactional is the lowest ID of the tests' transactional producers.
const transactional = kafka.ProducerID(1000)

// transaction appends a transactional batch or a marker, as a follower.
func (c *crashTest) transaction(t *task.Task, n *node, l *log.Log, m *model, op int) {
	id := transactional + kafka.ProducerID(op/640%3)
	var b batch.Batch
	switch kind := op / 1920 % 8; {
	case kind < 5:
		built := batch.NewBuilder().Transactional().Producer(id, 0, kafka.NoSequence)
		built.Append(kafka.Timestamp(1000+op/16%1000), nil, make([]byte, op/64%500))
		b = built.Build()
	case kind < 7:
		b = batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, id, 0, 1000)
	default:
		b = batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, id, 0, 1000)
	}
	b.SetLeaderEpoch(c.epoch)
	for {
		b.SetBaseOffset(l.LogEndOffset())
		err := l.AppendFetched(b)
		if errors.Is(err, journal.ErrCongested) {
			if err := n.home.Journal.AwaitReady(t, len(b), kafka.Never); err != nil {
				panic(err)
			}
			continue
		}
		if errors.Is(err, env.ErrNoSpace) {
			return
		}
		if err != nil {
			panic(err)
		}
		m.batches = append(m.batches, slices.Clone(b))
		if c.config.FlushPolicy == log.Background {
			m.flushed = l.FlushedEndOffset()
		}
		return
	}
}

// abortedRange is the producer and offset range of an aborted transaction.
type abortedRange struct {
	producer    kafka.ProducerID
	first, last kafka.Offset
}

// transactionsOf returns the aborted transactions of some batches in marker order, and the start of
// each open transaction.
func transactionsOf(batches []batch.Batch) (aborted []abortedRange,
	open map[kafka.ProducerID]kafka.Offset) {
	open = map[kafka.ProducerID]kafka.Offset{}
	for _, b := range batches {
		id := b.ProducerID()
		first, known := open[id]
		switch {
		case !b.IsTransactional():
		case !b.IsControl():
			if !known {
				open[id] = b.BaseOffset()
			}
		case known:
			delete(open, id)
			records := b.Records(batch.Limits{})
			records.Next()
			if kind, _ := batch.ReadControl(records.Record()); kind == batch.Abort {
				aborted = append(aborted, abortedRange{id, first, b.LastOffset()})
			}
		}
	}
	return aborted, open
}

// checkTransactions compares the last stable offset, and the aborted transactions of some ranges,
// with the batches. If the log was truncated or lost its unflushed tail, it may no longer track
// transactions that started below the log start offset.
func (c *crashTest) checkTransactions(t *task.Task, l *log.Log, m *model) error {
	start, end := l.LogStartOffset(), l.LogEndOffset()
	unsure := m.truncated || c.config.FlushPolicy == log.Background
	if unsure && start == end {
		return nil
	}
	aborted, open := transactionsOf(m.batches)
	uncertain := map[kafka.Offset]bool{} // the markers of transactions that may be missing
	aborted = slices.DeleteFunc(aborted, func(a abortedRange) bool {
		uncertain[a.last] = unsure && a.first < start
		return uncertain[a.last]
	})
	stable := end
	for id := transactional; id < transactional+3; id++ {
		if first, ok := open[id]; ok && (first >= start || !unsure) {
			stable = min(stable, max(first, start))
		}
	}
	if got := l.LastStableOffset(end); got != stable && (!unsure || got > stable) {
		return fmt.Errorf("the lastStableOffset is %d, want %d", got, stable)
	}
	for _, r := range [][2]kafka.Offset{{start, end}, {start, (start + end) / 2},
		{(start + end) / 2, end}, {start + (end-start)/3, start + (end-start)/2}} {
		want := slices.DeleteFunc(slices.Clone(aborted), func(a abortedRange) bool {
			return r[0] >= r[1] || a.last < r[0] || a.first >= r[1]
		})
		found, err := l.AbortedTransactions(t, nil, r[0], r[1])
		if err != nil {
			return err
		}
		var got []abortedRange
		for _, a := range found {
			one := abortedRange{a.ProducerID, a.FirstOffset, a.LastOffset}
			if unsure && one.first < start {
				// The transaction started in a deleted batch, so the log and the model may disagree about its
				// first offset. Match it by its marker instead.
				at := slices.IndexFunc(want, func(w abortedRange) bool { return w.last == one.last })
				if at < 0 {
					continue
				}
				one.first = want[at].first
			}
			if !uncertain[one.last] {
				got = append(got, one)
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("aborted in %v: %v, want %v", r, got, want)
		}
	}
	return nil
}
