package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
)

// contents are a partition's batches, and the records among them that read_committed returns.
type contents struct {
	batches []batch.Batch
	records []placed
}

// placed is a record's value and offset.
type placed struct {
	offset kafka.Offset
	value  string
}

// add appends a batch, and its records for which visible holds.
func (c *contents) add(b batch.Batch, visible func(value string) bool) {
	c.batches = append(c.batches, b)
	for records := b.Records(batch.Limits{}); !b.IsControl() && records.Next(); {
		if one := records.Record(); visible(string(one.Value)) {
			c.records = append(c.records, placed{b.Offset(one), string(one.Value)})
		}
	}
}

// claim is the last manifest of a deleted topic, with its contents.
type claim struct {
	*remote.Manifest
	contents
}

// onCommit notes the manifests that a restore takes, and checks that they stay taken.
func (c *restorer) onCommit(who string, was, now *stored) {
	switch {
	case c == nil || was.Topic == now.Topic || was.Topic == remote.ID{}:
		return
	case who != c.Name:
		c.workload.fail(ruleRestore, who, "it takes %s from the restored topic %v",
			remote.ManifestKey(now.ID()), kafka.TopicID(was.Topic))
		return
	case kafka.TopicID(was.Topic) != c.topic.ID:
		return // an earlier attempt has claimed it
	case c.claims == nil:
		c.workload.fail(ruleRestore, who, "it claims %s, which is in use", remote.ManifestKey(now.ID()))
		return
	}
	c.Run.Sometimes(siteMarkers, now.End > was.End)
	taken := &claim{Manifest: was.Manifest}
	for _, e := range was.segments {
		s, _ := remote.DecodeSegment(e, c.Run.Bucket.Peek(was.Key(e.Name))) // see checkSegment
		for _, b := range batchesOf(s.Batches) {
			if b.NextOffset() > max(was.Start, e.Base) {
				taken.add(b, func(value string) bool {
					visible, known := c.visible[value]
					return visible || !known && !s.IsAborted(b.ProducerID(), b.BaseOffset())
				})
			}
		}
	}
	c.claims[was.Partition] = taken
}

// check compares a restored topic with the claimed manifests.
func (c *restorer) check(t *task.Task, topic *restore.Topic) {
	claims := c.claims
	parent := ancestry.Ancestor{ID: c.topic.ID}
	c.topic.ID, c.claims = topic.ID(), nil
	if len(claims) != int(c.topic.Partitions) || len(topic.Partitions) != len(claims) {
		c.workload.fail(ruleRestore, c.Name, "%s had %d partitions; %d were claimed and %d restored",
			c.topic.Name, c.topic.Partitions, len(claims), len(topic.Partitions))
		return
	}
	for i, reported := range topic.Partitions {
		want := claims[kafka.Partition(i)]
		parent.Ends = append(parent.Ends, int64(want.End))
		problem := c.compare(t, want)
		if reported.Start != want.Start || reported.End != want.End {
			problem = fmt.Sprintf("is reported with the offsets %d to %d", reported.Start, reported.End)
		}
		if problem != "" {
			c.workload.fail(ruleRestore, c.Name, "%s-%d, whose manifest had the offsets %d to %d, %s",
				c.topic.Name, i, want.Start, want.End, problem)
		}
	}
	c.ancestors = append(c.ancestors, parent)
	c.checkAncestry(t)
}

// checkAncestry compares the ancestry that a broker serves with the manifests that were claimed.
func (c *restorer) checkAncestry(t *task.Task) {
	c.status = "reads the ancestry of topic " + c.topic.Name
	got := c.readAncestry(t)
	if got.Cluster.Unfinished {
		c.workload.fail(ruleRestore, c.Name, "a restore by name makes applications wait")
	}
	for _, ancestor := range c.ancestors {
		for i, want := range ancestor.Ends {
			end, related := got.Topics[0].Shared(ancestor.ID, int32(i))
			if !related || end != want {
				c.workload.fail(ruleRestore, c.Name, "%s has the ancestors %+v instead of %+v", c.topic.Name,
					got.Topics[0].Ancestors, c.ancestors)
			}
		}
	}
}

func (c *restorer) readAncestry(t *task.Task) ancestry.Report {
	q := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &c.topic.Name}}}
	ancestry.Request(q)
	for ; ; t.Sleep(restorePause) {
		response, err := c.Request(t, kafka.NoBroker, q)
		if err != nil {
			continue
		}
		report, err := ancestry.Read(response.(*kmsg.MetadataResponse), []string{c.topic.Name})
		if err == nil && report.Topics[0].ID == c.topic.ID {
			return report
		}
	}
}

// compare appends a record to a restored partition and reads up to it. It describes the first
// difference from the claim, or returns "".
func (c *restorer) compare(t *task.Task, want *claim) string {
	partition, probe, last := int32(want.Partition), c.newValue(true), kafka.NoOffset
	c.status = fmt.Sprintf("appends to the restored %s-%d", c.topic.Name, partition)
	for ; last < 0; t.Sleep(restorePause) {
		last = c.produce(t, partition, probe, nil)
	}
	if last < want.End {
		return fmt.Sprintf("appends at offset %d", last)
	}
	got, start := c.read(t, &clients.Cursor{Topic: &c.topic, Partition: partition,
		Offset: want.Start}, last)
	if start != want.Start {
		return fmt.Sprintf("starts at offset %d", start)
	}
	// A retry may have repeated the probe.
	records := slices.DeleteFunc(got.records, func(r placed) bool { return r.value == probe })
	if !slices.Equal(records, want.records) {
		return fmt.Sprintf("has the committed records %v instead of %v", records, want.records)
	}
	if b := unended(got.batches, want.End); b != nil {
		return fmt.Sprintf("has no marker for the transaction at offset %d", b.BaseOffset())
	}
	if want.Mirror { // a restore removes its producers, and compaction its aborted batches
		got.batches = slices.DeleteFunc(got.batches,
			func(b batch.Batch) bool { return b.BaseOffset() < want.End })
	} else if n := len(want.batches); len(got.batches) < n || !slices.EqualFunc(got.batches[:n],
		want.batches, func(a, b batch.Batch) bool { return bytes.Equal(a, b) }) {
		return "has other batches there"
	} else {
		got.batches = got.batches[n:]
	}
	// Markers may come first: from the claim, or from a coordinator, which knows only topic names.
	end := want.End
	for _, b := range got.batches {
		if b.BaseOffset() != end && !want.Mirror {
			return fmt.Sprintf("continues at offset %d instead of %d", b.BaseOffset(), end)
		}
		if end = b.NextOffset(); !b.IsControl() && b.LeaderEpoch() <= want.Writer.Epoch {
			return fmt.Sprintf("has leader epoch %d at offset %d, but the manifest had %d", b.LeaderEpoch(),
				b.BaseOffset(), want.Writer.Epoch)
		}
	}
	return ""
}

// unended returns a transactional batch below end that no marker follows, or nil.
func unended(all []batch.Batch, end kafka.Offset) batch.Batch {
	ended := map[kafka.ProducerID]bool{}
	for _, b := range slices.Backward(all) {
		if b.IsControl() {
			ended[b.ProducerID()] = true
		} else if b.IsTransactional() && b.BaseOffset() < end && !ended[b.ProducerID()] {
			return b
		}
	}
	return nil
}

// read reads with read_committed until it has the offset last. It also returns the log start
// offset, and stops if that is not the cursor's.
func (c *restorer) read(t *task.Task, k *clients.Cursor, last kafka.Offset) (
	got contents, start kafka.Offset) {
	from, aborting := k.Offset, map[kafka.ProducerID]bool{}
	for start = from; k.Offset <= last && start == from; t.Sleep(restorePause / 10) {
		q := clients.NewFetch(k)
		q.IsolationLevel, q.MinBytes, q.MaxWaitMillis = 1, 1, 200
		reply, ok := harness.Request(t, c.Client.Leader(t, c.topic.Partition(k.Partition)), q)
		if !ok || reply.ErrorCode != 0 {
			continue
		}
		part := clients.FetchResult(reply, k)
		c.status = fmt.Sprintf("reads the restored %s-%d at offset %d of %d: last stable offset %d, %v",
			c.topic.Name, k.Partition, k.Offset, last, part.LastStableOffset,
			kafka.ErrorCode(part.ErrorCode))
		if part.ErrorCode != 0 {
			c.Client.Refresh()
			t.Sleep(restorePause)
			continue
		}
		start = kafka.Offset(part.LogStartOffset)
		clear(aborting)
		aborted := part.AbortedTransactions
		for _, b := range batchesOf(bytes.Clone(part.RecordBatches)) {
			aborted = slices.DeleteFunc(aborted,
				func(a kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
					begun := kafka.Offset(a.FirstOffset) <= b.LastOffset()
					if begun {
						aborting[kafka.ProducerID(a.ProducerID)] = true
					}
					return begun
				})
			if b.IsControl() {
				delete(aborting, b.ProducerID())
			}
			got.add(b, func(string) bool { return !b.IsTransactional() || !aborting[b.ProducerID()] })
			k.Offset = b.NextOffset()
		}
	}
	return got, start
}
