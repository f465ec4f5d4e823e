package testbed

import (
	"slices"
	"time"

	"odradek/internal/gateway"
)

// compacted is a key of Report.Reached. It counts the calls of Reread that found records removed
// from the log, compared with the copy kept by the auditor (see Follow).
const compacted = "log.compacted"

// audit is a copy of the committed records of some partitions.
type audit struct {
	logs []*partitionLog
	// syncedCommits is the number of leading entries of Bed.commits whose outcome was final at the
	// last Sync.
	syncedCommits int
}

type partitionLog struct {
	gateway.TopicPartition
	records []gateway.Record
	next    int64
}

// Follow makes the auditor, a background consumer, read a partition throughout the run, so that it
// sees all records before they can be deleted. Call it before Run. The topic need not exist yet.
func (b *Bed) Follow(p gateway.TopicPartition) {
	if b.audit.find(p) == nil {
		b.audit.logs = append(b.audit.logs, &partitionLog{TopicPartition: p})
	}
}

// Records returns the committed records that the auditor has read from a partition.
func (b *Bed) Records(p gateway.TopicPartition) []gateway.Record {
	if l := b.audit.find(p); l != nil {
		return l.records
	}
	return nil
}

// Sync waits until the open transactions have ended, and the auditor has read their committed
// records.
func (b *Bed) Sync() {
	var partitions []gateway.TopicPartition
	for _, l := range b.audit.logs {
		partitions = append(partitions, l.TopicPartition)
	}
	commits := slices.IndexFunc(b.commits, func(c *Commit) bool {
		return !c.returned && c.Process.Alive()
	})
	if commits < 0 {
		commits = len(b.commits)
	}
	var ends []int64
	b.Do("list the end offsets", func(g gateway.Gateway) (err error) {
		ends, err = g.ListOffsets(gateway.HighWatermark, partitions)
		return err
	})
	for i, end := range ends {
		b.require("read "+partitions[i].String(), func() bool { return b.audit.logs[i].next >= end })
	}
	b.audit.syncedCommits = commits
}

// Reread returns the records that a new consumer reads from a partition now, after compaction and
// deletion.
func (b *Bed) Reread(p gateway.TopicPartition) []gateway.Record {
	l := &partitionLog{TopicPartition: p}
	b.Do("reread "+p.String(), func(g gateway.Gateway) error {
		end, err := g.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{p})
		if err != nil {
			return err
		}
		a := audit{logs: []*partitionLog{l}}
		return a.read(g, 0, func() bool { return l.next >= end[0] })
	})
	if len(l.records) < len(b.Records(p)) {
		b.reached[compacted]++
	}
	return l.records
}

func (a *audit) find(p gateway.TopicPartition) *partitionLog {
	for _, l := range a.logs {
		if l.TopicPartition == p {
			return l
		}
	}
	return nil
}

// tail is the auditor's task.
func (a *audit) tail(g gateway.Gateway) error {
	return a.read(g, 2*tick, func() bool { return false })
}

// read appends newly committed records to the logs until done returns true. It sleeps for interval
// between polls.
func (a *audit) read(g gateway.Gateway, interval time.Duration, done func() bool) error {
	r, err := g.NewReader(gateway.ReaderConfig{})
	if err != nil {
		return err
	}
	defer r.Close()
	for _, l := range a.logs {
		r.Assign(l.TopicPartition, l.next)
	}
	for !done() && g.Sleep(interval) == nil {
		batches, err := r.Poll(time.Second)
		if err != nil {
			return err
		}
		for _, batch := range batches {
			l := a.find(batch.TopicPartition)
			l.records, l.next = append(l.records, batch.Records...), batch.Next
			if batch.Err == nil {
				continue
			}
			// The topic does not exist yet, or retention has deleted records.
			start, err := g.ListOffsets(gateway.LogStartOffset,
				[]gateway.TopicPartition{l.TopicPartition})
			if err == nil {
				l.next = max(l.next, start[0])
			}
			r.Assign(l.TopicPartition, l.next)
		}
	}
	return nil
}
