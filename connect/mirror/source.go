package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/client/rawfetch"
	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/extension"
)

const (
	batchRecordsMax = 1024
	// fetchesMax bounds the fetch responses in flight or in memory.
	fetchesMax = 8
	// fetchBytesMax leaves room for a large batch in kgo's limit of 100 MiB for a response.
	fetchBytesMax = 64 << 20
	// fetchWait is the maximum wait of a fetch. It also bounds the delay before a new partition is
	// fetched, because the current fetch must return first.
	fetchWait = 500 * time.Millisecond
)

// errPositionLost restarts a partition at once, which finds the cause.
var errPositionLost = fmt.Errorf("the offset is outside the log: %w", kerr.OffsetNotAvailable)

var bytesSchema = &data.Schema{Type: data.TypeBytes, Optional: true}

// source is a task of the Source connector.
type source struct {
	*link
	// consumer is a second client of the source, so that lookups do not wait behind its fetches.
	consumer    *cluster
	origins     *origins
	partitions  map[connect.TopicPartition]*partition
	discovery   discovery
	settings    topicSettings
	progress    progress
	delay       delayMeter
	inbound     inboundMaps
	targetLogs  clusterLogs
	origin      connect.Header
	javaOffsets func() (nextOffsets, error) // valid during a refresh
	// trustWarning limits warnOfTrust to one call.
	trustWarning sync.Once
	// previous is the last run of the previous fetch, which the next may continue.
	previous run
	// tombstoneMillis has the delete.retention.ms of each compacted topic.
	tombstoneMillis map[string]int64
	// tombstoneSince has the time, in Unix milliseconds, at which each of those values was first seen.
	tombstoneSince map[string]int64
	// undescribed holds the topics that may be compacted, because their settings cannot be read.
	undescribed map[string]bool

	usesBytes bool // see extension.VerbatimSource

	// The current batch. Its memory is reused by the next Poll.
	batch       connect.Batch
	bytes       []extension.VerbatimRecord
	headers     []connect.Header
	headerBytes []byte
	spans       []span
}

// run holds the polled records of one partition.
type run struct {
	partition *partition
	records   []*kgo.Record
	end       int64 // the last stable offset at the time of the fetch
	// interrupted is the error of the batch after these records, if it cannot be decoded.
	interrupted error
	origins     []originChange
	gaps        *partitionLog // caches the lookups of checkGaps
	// With identity naming, verdicts has an entry for each record, and target caches lookups.
	verdicts []routeVerdict
	target   *partitionLog
}

func openSource(ctx context.Context, task *connect.Task) (connect.Source, error) {
	if !task.Config.Bool("enabled") {
		return idle{}, nil
	}
	task.ReportCaughtUp(time.Time{}) // the delay also grows if the source cannot be opened
	ctx, cancel := withAdminTimeout(ctx, task)
	defer cancel()
	l, err := openLink(ctx, task)
	if err != nil {
		return nil, err
	}
	s := &source{link: l, partitions: map[connect.TopicPartition]*partition{},
		settings: newTopicSettings(l), inbound: inboundMaps{settled: map[[16]byte]time.Time{}},
		origins: newOrigins(l), origin: connect.Header{Key: originHeader, Value: []byte(l.source.ID)},
		delay: delayMeter{schedule: schedule{enabled: true, interval: delayInterval}},
		discovery: discovery{schedule: newSchedule(task.Config, "refresh.topics"),
			retryAt: time.Now(), failed: failedParts{}}}
	if err = s.loadOffsets(); err == nil {
		err = s.progress.open(ctx, l)
	}
	if err == nil {
		// cannot fail: the setting is an Int
		bytes, _ := strconv.Atoi(clientSetting(task.Config, consumerPrefixes, "fetch.max.bytes"))
		fetchBytes := int32(min(max(bytes, 1), fetchBytesMax)) // Java allows 0, but kgo does not
		options := []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
			kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.WithPools(new(recordPool)),
			kgo.FetchMaxBytes(fetchBytes), kgo.FetchMaxPartitionBytes(fetchBytes),
			kgo.MaxConcurrentFetches(fetchesMax), kgo.FetchMaxWait(fetchWait)}
		s.consumer, err = dialConfigured(ctx, task, sourcePrefixes, options...)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return s, nil
}

func (s *source) loadOffsets() error {
	known, clusters := map[string]bool{}, map[string]bool{}
	s.established = map[string]bool{}
	for _, o := range s.task.Offsets {
		if o.Partition["cluster"] != s.names.sourceAlias {
			continue
		}
		p, err := parseOffset(o)
		if err != nil {
			return connect.Halt(fmt.Errorf("stored offset of %v: %w", o.Partition, err))
		}
		id, _ := o.Offset["cluster_id"].(string)
		if p.own && changed(id, s.source.ID) && !clusters[id] {
			if err := s.checkSourceCluster(id); err != nil {
				return err
			}
			clusters[id] = true
		}
		s.established[p.Topic] = true
		if p.Topic == heartbeatTopic && p.targetID != "" && s.target.Topics.Has(heartbeatTopic) &&
			!isUnrelated(p.targetID, s.target.Log(heartbeatTopic, 0)) {
			s.names.prefixHeartbeats = false // version 0.3 has started this mirror without a prefix
		}
		if owns(s.task, p.Topic, p.Partition) {
			s.partitions[p.TopicPartition], known[p.Topic] = p, true
		}
	}
	if clientSetting(s.task.Config, consumerPrefixes, "auto.offset.reset") == "latest" {
		s.addPartitions()
		for _, p := range s.partitions {
			p.skipsBacklog = !known[p.Topic]
		}
	}
	return nil
}

// Poll implements connect.Source.
func (s *source) Poll(ctx context.Context) (connect.Batch, error) {
	clear(s.batch.Records)
	clear(s.headers)
	clear(s.bytes)
	s.bytes = s.bytes[:0]
	s.batch = connect.Batch{Records: s.batch.Records[:0], Position: s.describeRecord, Part: s.part}
	s.headers, s.headerBytes, s.spans = s.headers[:0], s.headerBytes[:0], nil
	for p := range s.progress.overwritten {
		if p.stopped == "" {
			s.pause(p, targetLoss(p.offsets.Target.Next))
		}
	}
	err := s.progress.write()
	switch {
	case err != nil:
	case s.discovery.due():
		s.targetLogs = clusterLogs{}
		err = s.refresh(ctx)
	case s.settings.due():
		err = s.settings.sync(ctx, s.replacedTopics)
	}
	s.measureDelay(ctx)
	// Fetch even after a refresh, which with a slow broker may always be due.
	if err == nil && len(s.batch.Offsets) == 0 {
		err = s.fetch(ctx)
	}
	if err != nil {
		return connect.Batch{}, err
	}
	s.progress.enqueue(s.batch, s.spans)
	return s.batch, nil
}

func (s *source) fetch(ctx context.Context) error {
	connections := s.connections()
	runs, err := s.pollRuns(ctx)
	if err != nil {
		return err
	}
	s.previous = run{}
	s.origins.current = false
	s.targetLogs.current = false
	inspect := func(r *run) error { return s.inspect(ctx, r, connections) }
	for i, err := range eachInParallel(runs, inspect) {
		r := runs[i]
		s.previous = *r
		if err == nil {
			s.copyRecords(r)
			err = r.interrupted
		}
		r.partition.blocked = err
		if err != nil {
			s.pause(r.partition, err)
		}
	}
	return ctx.Err()
}

// inspect verifies that a run may be copied, and completes it.
func (s *source) inspect(ctx context.Context, r *run, connections int64) error {
	if err := s.recheck(ctx, r.partition, connections); err != nil {
		return err
	}
	if err := s.checkGaps(ctx, r); err != nil {
		return err
	}
	if err := s.origins.mark(ctx, r); err != nil || !s.names.identity {
		return err
	}
	if err := s.checkRegistry(ctx, r); err != nil {
		return err
	}
	return s.classify(ctx, r) // last, because it advances the filter
}

// pollRuns returns at most one run for each partition.
func (s *source) pollRuns(ctx context.Context) (runs []*run, err error) {
	wait, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	polled := map[*partition]*run{}
	fetches := s.consumer.Client.PollRecords(wait, batchRecordsMax)
	fetches.EachPartition(func(f kgo.FetchTopicPartition) {
		p := s.partitions[connect.TopicPartition{Topic: f.Topic, Partition: f.Partition}]
		if p == nil || !p.consuming {
			if f.Topic == "" && f.Err != nil && wait.Err() == nil {
				err = fmt.Errorf("fetch from the source cluster: %w", f.Err)
			}
			return
		}
		var interrupted error
		if bad, ok := rawfetch.AsBatchError(f.Err); ok {
			f.Records, interrupted = s.stopAtBatch(ctx, p, f.Records, bad)
			f.Err = nil
		}
		if err := s.checkFetch(p, f.FetchPartition); err != nil {
			s.pause(p, err)
		} else if r := polled[p]; r != nil {
			r.records = slices.Concat(r.records, f.Records)
			r.interrupted = interrupted
		} else if len(f.Records) > 0 {
			polled[p] = &run{partition: p, records: f.Records, end: f.LastStableOffset,
				interrupted: interrupted}
			if runs = append(runs, polled[p]); s.previous.partition == p {
				polled[p].target = s.previous.target
				polled[p].gaps = s.previous.gaps
			}
		} else if interrupted != nil {
			p.blocked = interrupted
			s.pause(p, interrupted)
		}
	})
	return runs, err
}

// stopAtBatch returns the polled records before a batch that cannot be decoded, and its error.
func (s *source) stopAtBatch(
	ctx context.Context, p *partition, polled []*kgo.Record, bad rawfetch.BatchError,
) ([]*kgo.Record, error) {
	bad = bad.Locate(func(offset int64) error {
		_, _, err := s.source.Log(p.Topic, p.Partition).fetch(ctx, offset, 1, true)
		return err
	})
	return slices.DeleteFunc(polled, func(r *kgo.Record) bool { return r.Offset >= bad.First }), bad
}

// checkFetch verifies that a response continues the log that has been copied so far.
func (s *source) checkFetch(p *partition, fetched kgo.FetchPartition) error {
	if franz.IsHarmlessTruncation(fetched.Err, p.next) {
		return nil
	}
	if loss, ok := errors.AsType[*kgo.ErrDataLoss](fetched.Err); ok {
		return sourceTruncation(loss.ResetTo)
	}
	switch err := fetched.Err; {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return errPositionLost
	case kerr.IsRetriable(err): // the topic may have been deleted
		s.discovery.retry()
	case err != nil:
		return readError("source", err)
	}
	if p.fetched || len(fetched.Records) == 0 {
		return nil
	}
	// Check the first fetch: the log may have changed since refresh checked it, and kgo silently
	// clamps a start offset to the log's range.
	p.fetched, p.checkedConnections = true, 0
	first := fetched.Records[0].Offset
	if p.next > first || p.next < min(fetched.LogStartOffset, first) {
		return errPositionLost
	}
	return nil
}

func (s *source) copyRecords(polled *run) {
	p, verdict := polled.partition, verdictCopy
	s.batch.Records = slices.Grow(s.batch.Records, len(polled.records))
	for i, r := range polled.records {
		if polled.verdicts != nil {
			verdict = polled.verdicts[i]
		}
		if r.Attrs.IsControl() || verdict == verdictEcho {
			continue
		}
		if n := len(s.spans); n == 0 || !s.spans[n-1].extend(p, r.Offset) {
			s.spans = append(s.spans, span{partition: p, start: r.Offset, count: 1})
		}
		at := r.Timestamp
		if r.Attrs.TimestampType() < 0 { // the oldest message format has no timestamps
			at = time.UnixMilli(-1)
		} else if at.IsZero() { // the year 1, which the worker would replace with the current time
			at = at.Add(time.Nanosecond)
		}
		s.spans[len(s.spans)-1].millis = at.UnixMilli()
		// Setting the fields in place saves copying the record. The spare capacity is zero.
		s.batch.Records = s.batch.Records[:len(s.batch.Records)+1]
		copied := &s.batch.Records[len(s.batch.Records)-1]
		copied.Topic = p.targetTopic
		copied.Partition = p.Partition
		copied.HasPartition = true
		copied.Time = at
		copied.Headers = s.copyHeaders(polled, r, verdict)
		if s.usesBytes {
			s.bytes = append(s.bytes, extension.VerbatimRecord{Key: r.Key, Value: r.Value})
		} else {
			copied.Key = bytesValue(r.Key)
			copied.Value = bytesValue(r.Value)
		}
	}
	p.recent.add(p.next, polled.records)
	p.witness = p.witness.after(p.next, polled.records)
	p.next, p.epoch = p.witness.Next, polled.records[len(polled.records)-1].LeaderEpoch
	if p.caughtUpMillis == 0 {
		// The tombstone of a value that still exists has its whole retention ahead of it.
		p.caughtUpMillis = time.Now().UnixMilli()
		p.firstCopy = true
	}
	s.noteRetention(p)
	s.storePosition(p, connect.NoOffset)
	for _, r := range polled.records {
		r.Recycle()
	}
}

// storePosition adds a partition's position to the batch. targetMin is the target partition's end
// offset if the partition is just starting, and NoOffset otherwise.
func (s *source) storePosition(p *partition, targetMin int64) {
	s.batch.Offsets = append(s.batch.Offsets, p.stored(s.names.sourceAlias, s.source.ID))
	s.spans = append(s.spans,
		span{partition: p, start: p.next, targetMin: targetMin, witness: p.witness})
}

func bytesValue(b []byte) data.Value {
	if b == nil {
		return data.Value{Schema: bytesSchema}
	}
	return data.Value{Schema: bytesSchema, Data: b}
}

var _ extension.VerbatimSource = (*source)(nil)

// UseBytes implements extension.VerbatimSource.
func (s *source) UseBytes() { s.usesBytes = true }

// Bytes implements extension.VerbatimSource.
func (s *source) Bytes() []extension.VerbatimRecord { return s.bytes }

// locate returns the source of a record in the current batch, or nil.
func (s *source) locate(record int) (_ *partition, offset int64) {
	for _, span := range s.spans {
		if record < span.count {
			return span.partition, span.start + int64(record)
		}
		record -= span.count
	}
	return nil, 0
}

func (s *source) describeRecord(record int) string {
	if p, offset := s.locate(record); p != nil {
		return fmt.Sprintf("%s offset %d", p.TopicPartition, offset)
	}
	return ""
}

func (s *source) part(record int) string {
	p, _ := s.locate(record)
	return topicPart(p.Topic)
}

// Committed implements connect.CommitObserver.
func (s *source) Committed(_ context.Context, commit connect.Commit) error {
	s.progress.committed(commit.Targets)
	return nil
}

// Close implements connect.Source.
func (s *source) Close() error {
	s.consumer.Close()
	return errors.Join(s.progress.flush(), s.link.Close())
}
