package groups

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// logCopy holds the records that ordinary fetches have read from a partition. The operator deletes
// only records that it has copied.
type logCopy struct {
	entries []queues.Entry
	// open holds the offsets of each producer's open transaction.
	open map[kafka.ProducerID][]kafka.Offset
}

func (l *logCopy) end() kafka.Offset { return kafka.Offset(len(l.entries)) }

// copyLog extends the copy of a partition, and reports whether it has reached the high watermark.
func (o *queueOperator) copyLog(t *task.Task, partition int32) bool {
	l, compacted := &o.shared.logs[partition], o.shared.jobs.Compacted
	if l.open == nil {
		l.open = map[kafka.ProducerID][]kafka.Offset{}
	}
	return o.read(t, &o.shared.jobs, partition, l.end(), func(b batch.Batch) {
		for l.end() < b.NextOffset() {
			l.entries = append(l.entries, queues.Entry{Removable: compacted})
		}
		if b.IsControl() {
			l.entries[b.BaseOffset()].Control = true
			o.shared.endTransaction(l, b)
			return
		}
		o.eachRecord(b, func(at kafka.Offset, c client.Content) {
			l.entries[at] = queues.Entry{Hash: c.Hash(), Removable: compacted && string(c.Key) == reusedKey}
			if b.IsTransactional() {
				l.open[b.ProducerID()] = append(l.open[b.ProducerID()], at)
			}
		})
	})
}

// endTransaction applies a transaction marker. For a commit, it records that the transaction was
// open until the producer sent EndTxn. That is not known for an abort, because the transaction may
// have timed out earlier.
func (w *queueWorkload) endTransaction(l *logCopy, marker batch.Batch) {
	_, kind, _ := batch.ReadEnd(marker)
	for _, at := range l.open[marker.ProducerID()] {
		if e := &l.entries[at]; kind == batch.Abort {
			e.Aborted, e.Removable = true, e.Removable || w.jobs.Compacted
		} else {
			e.OpenUntil = w.endSent[e.Hash]
		}
	}
	delete(l.open, marker.ProducerID())
}

// readDeadLetters adds a partition of the dead-letter topic to the histories. A retry adds
// duplicates, which are legal.
func (o *queueOperator) readDeadLetters(t *task.Task, partition int32) bool {
	start, ok := o.listOffset(t, &o.shared.deadLetters, partition, kafka.EarliestTimestamp)
	return ok && o.read(t, &o.shared.deadLetters, partition, start, func(b batch.Batch) {
		o.eachRecord(b, func(_ kafka.Offset, c client.Content) { o.addDeadLetter(partition, c) })
	})
}

func (o *queueOperator) addDeadLetter(partition int32, c client.Content) {
	fields, original := map[string]string{}, client.Content{Key: c.Key, Value: c.Value}
	for _, h := range c.Headers {
		if name, ok := strings.CutPrefix(h.Key, "__dlq.errors."); ok {
			fields[name] = string(h.Value)
		} else {
			original.Headers = append(original.Headers, h)
		}
	}
	i := slices.IndexFunc(o.shared.groups, func(g *queueGroup) bool { return g.id == fields["group"] })
	source, badPartition := strconv.ParseUint(fields["partition"], 10, 31)
	offset, badOffset := strconv.ParseInt(fields["offset"], 10, 64)
	if i < 0 || badPartition != nil || badOffset != nil || fields["topic"] != jobsTopic ||
		source >= partitionsMax || int32(source)%o.shared.deadLetters.Partitions != partition ||
		!hasCause(fields) {
		o.Fail("%s-%d has a record with invalid headers: %v", deadLetterTopic, partition, fields)
		return
	}
	g, letter := o.shared.groups[i], queues.DeadLetter{Offset: kafka.Offset(offset)}
	if c.Value != nil {
		letter.Hash = original.Hash()
	}
	if !g.DeadLetters || c.Value != nil && !g.copiesRecords {
		o.Fail("the dead letter %v contradicts its group's settings", fields)
	}
	o.Run.Sometimes(harness.DeadLetterCopied, c.Value != nil)
	g.histories[source].DeadLetters = append(g.histories[source].DeadLetters, letter)
}

// hasCause reports whether a dead letter's headers give a cause that Apache Kafka could have
// written. No delivery limit is below 2.
func hasCause(fields map[string]string) bool {
	deliveries, err := strconv.ParseInt(fields["delivery.count"], 10, 16)
	switch fields["message"] {
	case "Offset rejected by client.":
		return err == nil && deliveries >= 1
	case "Offset delivery count exceeded the threshold.":
		return err == nil && deliveries >= 2
	}
	return false
}

func (o *queueOperator) eachRecord(b batch.Batch, visit func(kafka.Offset, client.Content)) {
	records := b.Records(batch.Limits{Codecs: o.Run.Codecs(), Passing: true})
	for records.Next() {
		r := records.Record()
		visit(b.Offset(r), client.Content{Key: r.Key, Value: r.Value, Headers: r.Headers})
	}
	if err := records.Err(); err != nil {
		o.Fail("decode the batch at offset %d: %v", b.BaseOffset(), err)
	}
}

// downloadTimeout is how long fetches of tiered records may return nothing.
const downloadTimeout = time.Second

// read visits the batches from an offset on, and reports whether it has reached the high watermark.
func (o *queueOperator) read(t *task.Task, of *topic, partition int32, from kafka.Offset,
	visit func(batch.Batch)) bool {
	end, ok := o.listOffset(t, of, partition, kafka.LatestTimestamp)
	for progressed := t.Now(); ok && from < end; {
		q, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, int64(from), 1<<20
		q.Version, q.SessionEpoch = 12, -1
		q.Topics = []kmsg.FetchRequestTopic{
			{Topic: of.Name, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		_, response := o.CallLeader(t, of.partition(partition), q)
		if !succeeded(response) {
			return false
		}
		got, err := o.Run.Reader.ReadAll(
			response.(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches)
		isDownloading := o.Run.Bucket != nil && t.Now().Since(progressed) < downloadTimeout
		if err == nil && len(got.Batches) == 0 && isDownloading {
			t.Sleep(harness.PollInterval) // starting again could evict the segment from a tiny cache
			continue
		}
		for _, b := range got.Batches {
			visit(b)
		}
		progressed = t.Now()
		from, ok = got.Next(from), err == nil && len(got.Batches) > 0
	}
	return ok
}

func (o *queueOperator) listOffset(t *task.Task, of *topic, partition int32,
	at kafka.Timestamp) (kafka.Offset, bool) {
	q := harness.ListOffsets(7, of.Name, partition, at)
	_, response := o.CallLeader(t, of.partition(partition), q)
	if !succeeded(response) {
		return kafka.NoOffset, false
	}
	return kafka.Offset(response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset), true
}
