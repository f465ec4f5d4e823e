package testbed

import (
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
)

// compacted is a key of Report.Reached. It counts the calls of Reread that found records removed
// from the log, compared with the copy kept by the auditor (see Follow).
const compacted = "log.compacted"

// audit is a copy of the committed records of some partitions.
type audit struct {
	logs    []*partitionLog
	deleted [][16]byte // the IDs of deleted topics, whose logs are kept but no longer read
	// syncedCommits is the number of leading entries of Bed.commits whose outcome was final at the
	// last Sync.
	syncedCommits int
	// stopped asks the auditor's task to end, and done reports whether it has.
	stopped bool
	done    func() bool
}

type partitionLog struct {
	gateway.TopicPartition
	id      [16]byte // zero if the partition is followed by name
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

// RecordsOf is Records for the topic with a given ID, which may have been deleted. If the program
// has deleted it, its last records may be missing.
func (b *Bed) RecordsOf(p gateway.TopicPartition, id [16]byte) []gateway.Record {
	for _, l := range b.audit.logs {
		if l.TopicPartition == p && l.id == id {
			return l.records
		}
	}
	return nil
}

// Topics returns the existing topics that Config.FollowAll has found, sorted by name. The list is
// complete after Sync.
func (b *Bed) Topics() (topics []gateway.Topic) {
	var names []string
	for _, l := range b.audit.logs {
		names = append(names, l.Topic)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if t := b.Topic(name); t.Partitions > 0 {
			topics = append(topics, t)
		}
	}
	return topics
}

// Topic returns an element of Topics, or a topic without partitions.
func (b *Bed) Topic(name string) gateway.Topic {
	t := gateway.Topic{Name: name}
	for _, l := range b.audit.logs {
		if l.Topic == name && l.id != [16]byte{} && !slices.Contains(b.audit.deleted, l.id) {
			t.ID, t.Partitions = l.id, t.Partitions+1
		}
	}
	return t
}

// discover lists the topics for Config.FollowAll.
func (b *Bed) discover() {
	if b.config.FollowAll {
		b.Do("list the topics", func(g gateway.Gateway) error {
			topics, err := g.ListTopics()
			b.learn(topics)
			return err
		})
	}
}

// learn follows the new partitions among the topics, if Config.FollowAll is set.
func (b *Bed) learn(topics []gateway.Topic) {
	for _, t := range topics {
		if !b.config.FollowAll || b.audit.stopped || slices.Contains(b.audit.deleted, t.ID) {
			continue
		}
		for i := range t.Partitions {
			if p := (gateway.TopicPartition{Topic: t.Name, Partition: i}); b.audit.find(p) == nil {
				b.audit.logs = append(b.audit.logs, &partitionLog{TopicPartition: p, id: t.ID})
			}
		}
	}
}

// Sync waits until the open transactions have ended, and the auditor has read their committed
// records.
func (b *Bed) Sync() {
	commits := slices.IndexFunc(b.commits, func(c *Commit) bool {
		return !c.returned && c.Process.Alive()
	})
	if commits < 0 {
		commits = len(b.commits)
	}
	b.discover()
	b.awaitAudited(func(*partitionLog) bool { return true })
	b.audit.syncedCommits = commits
}

// awaitAudited waits until the selected logs have reached their present ends, or are deleted.
func (b *Bed) awaitAudited(selected func(*partitionLog) bool) {
	deleted := func(l *partitionLog) bool { return slices.Contains(b.audit.deleted, l.id) }
	var logs []*partitionLog
	var ends []int64
	b.Do("list the end offsets", func(g gateway.Gateway) (err error) {
		logs = slices.DeleteFunc(slices.Clone(b.audit.logs),
			func(l *partitionLog) bool { return !selected(l) || deleted(l) })
		var partitions []gateway.TopicPartition
		for _, l := range logs {
			partitions = append(partitions, l.TopicPartition)
		}
		ends, err = g.ListOffsets(gateway.HighWatermark, partitions)
		if err != nil && slices.ContainsFunc(logs, deleted) {
			return errors.New("a topic was deleted meanwhile")
		}
		return err
	})
	for i, end := range ends {
		l := logs[i]
		b.require("read "+l.String(), func() bool { return l.next >= end || deleted(l) })
	}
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
		if l.TopicPartition == p && !slices.Contains(a.deleted, l.id) {
			return l
		}
	}
	return nil
}

func (b *Bed) startAuditor() {
	b.audit.stopped = false
	b.discover()
	b.audit.done = b.Spawn("auditor", b.audit.tail)
}

// dropTopics treats all topics as deleted. Partitions that are followed by name start again.
func (a *audit) dropTopics() {
	for _, l := range a.logs {
		if l.id == [16]byte{} {
			*l = partitionLog{TopicPartition: l.TopicPartition}
		} else {
			a.deleted = append(a.deleted, l.id)
		}
	}
}

// tail is the auditor's task.
func (a *audit) tail(g gateway.Gateway) error {
	return a.read(g, 2*tick, func() bool { return a.stopped })
}

// read appends newly committed records to the logs until done returns true. It sleeps for interval
// between polls.
func (a *audit) read(g gateway.Gateway, interval time.Duration, done func() bool) error {
	topicID := func(name string) (id [16]byte) {
		if l := a.find(gateway.TopicPartition{Topic: name}); l != nil {
			id = l.id
		}
		return id
	}
	r, err := g.NewReader(gateway.ReaderConfig{TopicID: topicID})
	if err != nil {
		return err
	}
	defer r.Close()
	assigned := map[gateway.TopicPartition]*partitionLog{}
	for !done() && g.Sleep(interval) == nil {
		for _, l := range a.logs {
			switch deleted := slices.Contains(a.deleted, l.id); {
			case deleted && assigned[l.TopicPartition] == l:
				r.Unassign(l.TopicPartition)
				delete(assigned, l.TopicPartition)
			case !deleted && assigned[l.TopicPartition] != l:
				r.Assign(l.TopicPartition, l.next)
				assigned[l.TopicPartition] = l
			}
		}
		batches, err := r.Poll(time.Second)
		if err != nil {
			return err
		}
		for _, batch := range batches {
			l := assigned[batch.TopicPartition]
			l.records, l.next = append(l.records, batch.Records...), batch.Next
			if batch.Err == nil {
				continue
			}
			if delete(assigned, l.TopicPartition); l.id != [16]byte{} &&
				errors.Is(batch.Err, gateway.ErrUnknownTopic) {
				continue
			}
			// The topic does not exist yet, or retention has deleted records.
			start, err := g.ListOffsets(gateway.LogStartOffset,
				[]gateway.TopicPartition{l.TopicPartition})
			if err == nil {
				l.next = max(l.next, start[0])
			}
		}
	}
	return nil
}
