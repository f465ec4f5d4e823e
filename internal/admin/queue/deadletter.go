package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

const (
	// headerPrefix starts the names of the headers that a broker adds to a dead letter (KIP-1191).
	headerPrefix = "__dlq.errors."
	// progressSuffix names the share group whose start offsets record how far a queue's dead letters
	// have been redriven. Committed offsets would not do, because they expire.
	progressSuffix = ".odradek-redrive"
	// duplicateWindow bounds the dead letters that a scan remembers to detect duplicates. A broker
	// repeats only the writes that a failure interrupted, so duplicates are close together.
	duplicateWindow = 100_000
	// countedChunksMax bounds the chunks that Describe reads to count dead letters.
	countedChunksMax = 64
)

// DeadLetter is a job that was rejected or reached the delivery limit.
type DeadLetter struct {
	// Source is the location of the job.
	Source Location
	// At and Time are the location and the timestamp of the dead letter itself.
	At   Location
	Time time.Time
	// Deliveries is -1 if unknown.
	Deliveries int64
	Reason     string
	// job is the copy of the job without the broker's headers. It is nil if there is no copy.
	job *kgo.Record
}

// Job returns the key, value and headers of the job, or nil if the dead letter has no copy.
func (d DeadLetter) Job() *kgo.Record { return d.job }

// parseDeadLetter decodes a record if it is a dead letter of the group.
func parseDeadLetter(record *kgo.Record, group string) (letter DeadLetter, ok bool) {
	fields, job := map[string]string{}, &kgo.Record{Key: record.Key, Value: record.Value}
	for _, header := range record.Headers {
		if field, found := strings.CutPrefix(header.Key, headerPrefix); found {
			fields[field] = string(header.Value)
		} else {
			job.Headers = append(job.Headers, header)
		}
	}
	partition, partitionErr := strconv.ParseUint(fields["partition"], 10, 31)
	offset, offsetErr := strconv.ParseUint(fields["offset"], 10, 63)
	if fields["group"] != group || fields["topic"] == "" || partitionErr != nil || offsetErr != nil {
		return letter, false
	}
	letter = DeadLetter{Source: Location{fields["topic"], int32(partition), int64(offset)},
		Deliveries: -1, Reason: fields["message"], Time: record.Timestamp,
		At: Location{record.Topic, record.Partition, record.Offset}}
	if count, err := strconv.ParseInt(fields["delivery.count"], 10, 16); err == nil {
		letter.Deliveries = count
	}
	if job.Key != nil || job.Value != nil || job.Headers != nil {
		letter.job = job
	}
	return letter, true
}

// duplicateFilter remembers at least the last duplicateWindow dead letters.
type duplicateFilter struct{ recent, older map[letterIdentity]bool }

// letterIdentity includes the content, because a recreated topic reuses offsets.
type letterIdentity struct {
	source     Location
	key, value uint32
}

// add records a dead letter and reports whether it is new.
func (f *duplicateFilter) add(letter DeadLetter) bool {
	id := letterIdentity{source: letter.Source}
	if letter.job != nil {
		id.key, id.value = crc32.ChecksumIEEE(letter.job.Key), crc32.ChecksumIEEE(letter.job.Value)
	}
	if f.recent[id] || f.older[id] {
		return false
	}
	if len(f.recent)%duplicateWindow == 0 {
		f.recent, f.older = map[letterIdentity]bool{}, f.recent
	}
	f.recent[id] = true
	return true
}

// span is the offset range [Offset, end) of a partition.
type span struct {
	Location
	end int64
}

// pendingSpans returns the parts of a dead-letter topic that the queue has not redriven.
func (c *Client) pendingSpans(ctx context.Context, name, topic string) (spans []span, err error) {
	detail, err := c.topic(ctx, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil, fmt.Errorf("the dead-letter topic %s does not exist; creating queue %s again "+
			"recreates it", topic, name)
	}
	if err != nil {
		return nil, err
	}
	err = retry(ctx, func() error {
		progress, err := c.startOffsets(ctx, name+progressSuffix)
		if err != nil {
			return err
		}
		numbers := slices.Sorted(maps.Keys(detail.Partitions))
		logs, err := admin.PlanReset(ctx, c.adm, admin.ResetRequest{Group: &admin.Group{},
			Rule:       admin.ResetRule{Kind: admin.ResetToEarliest},
			Partitions: admin.Assignment{{Topic: topic, Partitions: numbers}}})
		spans = nil
		for _, log := range logs {
			done := progress[topic][log.Partition]
			err = cmp.Or(err, wrap("fetch the redrive progress of "+name, done.Err))
			spans = append(spans,
				span{Location{topic, log.Partition, max(log.Offset, done.StartOffset)}, log.End})
		}
		return err
	})
	return spans, err
}

// scan passes the queue's pending dead letters to visit in chunks, without duplicates. next is the
// location after the chunk. It stops at the end offsets that it finds at the start.
func (c *Client) scan(ctx context.Context, name, topic string,
	visit func(letters []DeadLetter, next Location) error) error {
	spans, err := c.pendingSpans(ctx, name, topic)
	if err != nil {
		return err
	}
	return c.scanSpans(ctx, name, spans, visit)
}

func (c *Client) scanSpans(ctx context.Context, name string, spans []span,
	visit func(letters []DeadLetter, next Location) error) error {
	var seen duplicateFilter
	for _, s := range spans {
		for s.Offset < s.end {
			records, next, err := c.fetch(ctx, s.Location, chunkBytes)
			if err != nil {
				return err
			}
			if next <= s.Offset {
				return wrap("read "+s.String(), kerr.OffsetNotAvailable)
			}
			var letters []DeadLetter
			for _, record := range records {
				letter, ok := parseDeadLetter(record, name)
				if ok && record.Offset < s.end && seen.add(letter) {
					letters = append(letters, letter)
				}
			}
			s.Offset = min(next, s.end)
			if err := visit(letters, s.Location); err != nil {
				return err
			}
		}
	}
	return nil
}

var errScanLimit = errors.New("scan limit reached")

func (c *Client) countDead(ctx context.Context, q *Queue, topic string) error {
	var dead, chunks int64
	err := c.scan(ctx, q.Name, topic, func(letters []DeadLetter, _ Location) error {
		dead += int64(len(letters))
		if chunks++; chunks > countedChunksMax {
			return errScanLimit
		}
		return nil
	})
	if err == nil || chunks > 0 {
		q.Dead, q.DeadIsPartial = dead, err != nil
	}
	if errors.Is(err, errScanLimit) {
		return nil
	}
	return err
}
