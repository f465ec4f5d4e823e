package cases

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newConsumer returns a consumer of both output topics. It starts at the beginning and also
// receives transaction markers.
func (r *exactlyOnceRun) newConsumer(isolation kgo.IsolationLevel) (*kgo.Client, error) {
	return kgo.NewClient(kgo.SeedBrokers(strings.Split(r.suite.Bootstrap, ",")...),
		kgo.DisableClientMetrics(),
		kgo.ConsumeTopics(r.connect.topic, r.streams.topic), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(isolation), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.MetadataMinAge(250*time.Millisecond))
}

// consume checks the records that r.consumer has fetched since the last call.
func (r *exactlyOnceRun) consume() error {
	// with a nil context, PollFetches returns buffered records without waiting
	var noWait context.Context
	fetches := r.consumer.PollFetches(noWait)
	for _, failed := range fetches.Errors() {
		if _, lost := errors.AsType[*kgo.ErrDataLoss](failed.Err); lost {
			return failed.Err
		}
		r.logf("the reader of %s-%d: %v", failed.Topic, failed.Partition, failed.Err)
	}
	for record := range fetches.RecordsAll() {
		if err := r.checkRecord(r.checker, record); err != nil {
			return err
		}
		if !record.Attrs.IsControl() && record.Timestamp.After(r.newest[record.Topic]) {
			r.newest[record.Topic] = record.Timestamp
		}
		r.noticeAborts(record)
	}
	return nil
}

// noticeAborts looks for a gap before a record or marker. Only aborted records leave one.
func (r *exactlyOnceRun) noticeAborts(record *kgo.Record) {
	a := r.streams
	if record.Topic == r.connect.topic {
		a = r.connect
	}
	if record.Offset > a.nextOffsets[record.Partition] {
		a.aborted = true
	}
	a.nextOffsets[record.Partition] = record.Offset + 1
}

// checkRecord passes the next record of a read_committed consumer to a checker.
func (r *exactlyOnceRun) checkRecord(checker *wordChecker, record *kgo.Record) (err error) {
	switch {
	case record.Attrs.IsControl():
	case record.Topic == r.connect.topic:
		err = checker.line(string(record.Value))
	default:
		err = checker.count(string(record.Key), string(record.Value))
	}
	if err != nil {
		return fmt.Errorf("%s-%d at %d: %w", record.Topic, record.Partition, record.Offset, err)
	}
	return nil
}

// stableEnds returns the end offsets of both topics, or an error if a transaction is open.
func (r *exactlyOnceRun) stableEnds(ctx context.Context) (kadm.ListedOffsets, error) {
	admin := kadm.NewClient(r.consumer)
	stable, err := admin.ListCommittedOffsets(ctx, r.connect.topic, r.streams.topic)
	if err = errors.Join(err, stable.Error()); err != nil {
		return nil, err
	}
	ends, err := admin.ListEndOffsets(ctx, r.connect.topic, r.streams.topic)
	err = errors.Join(err, ends.Error())
	ends.Each(func(end kadm.ListedOffset) {
		if at, _ := stable.Lookup(end.Topic, end.Partition); at.Offset != end.Offset {
			err = errors.Join(err, fmt.Errorf("%s-%d: the last stable offset is %d, the end %d",
				end.Topic, end.Partition, at.Offset, end.Offset))
		}
	})
	return ends, err
}

// readAll reads both topics up to the end offsets, and passes every record and marker to visit.
func (r *exactlyOnceRun) readAll(ctx context.Context, isolation kgo.IsolationLevel,
	ends kadm.ListedOffsets, visit func(*kgo.Record) error,
) error {
	client, err := r.newConsumer(isolation)
	if err != nil {
		return err
	}
	defer client.Close()
	partitionsLeft := 0
	ends.Each(func(end kadm.ListedOffset) {
		if end.Offset > 0 {
			partitionsLeft++
		}
	})
	for partitionsLeft > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("%d partitions are not read to their end: %w", partitionsLeft, err)
		}
		for record := range fetches.RecordsAll() {
			if err := visit(record); err != nil {
				return err
			}
			if record.Offset == ends[record.Topic][record.Partition].Offset-1 {
				partitionsLeft--
			}
		}
	}
	return nil
}

// verify reads both topics again: with read_committed to check the output, and with
// read_uncommitted to count the aborted records.
func (r *exactlyOnceRun) verify(ctx context.Context, ends kadm.ListedOffsets) error {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	checker := newWordChecker(&r.input)
	if err := r.readAll(ctx, kgo.ReadCommitted(), ends, func(record *kgo.Record) error {
		return r.checkRecord(checker, record)
	}); err != nil {
		return err
	}
	if err := checker.missing(); err != nil {
		return err
	}
	r.logf("read again: %d lines, each once and in order; %d counts of %d words, each one more "+
		"than the last", checker.lines, checker.counts, len(checker.last))
	ended := map[string]*outcomes{r.connect.topic: newOutcomes(), r.streams.topic: newOutcomes()}
	if err := r.readAll(ctx, kgo.ReadUncommitted(), ends, func(record *kgo.Record) error {
		return countOutcome(ended[record.Topic], record)
	}); err != nil {
		return err
	}
	var all []error
	for i, a := range r.applications() {
		r.logf("%s: %v", a.name, ended[a.topic])
		if err := ended[a.topic].check([]int{checker.lines, checker.counts}[i]); err != nil {
			all = append(all, fmt.Errorf("%s: %w", a.name, err))
		}
	}
	return errors.Join(all...)
}

// countOutcome counts a record or marker that a read_uncommitted consumer received.
func countOutcome(o *outcomes, record *kgo.Record) error {
	producer := partitionProducer{record.Partition, record.ProducerID}
	if !record.Attrs.IsTransactional() {
		return fmt.Errorf("%s-%d at %d: the record is not transactional", record.Topic,
			record.Partition, record.Offset)
	}
	if !record.Attrs.IsControl() {
		o.record(producer)
		return nil
	}
	var key kmsg.ControlRecordKey
	if err := key.ReadFrom(record.Key); err != nil {
		return fmt.Errorf("%s-%d at %d: %w", record.Topic, record.Partition, record.Offset, err)
	}
	o.marker(producer, record.ProducerEpoch, key.Type == kmsg.ControlRecordKeyTypeCommit)
	return nil
}
