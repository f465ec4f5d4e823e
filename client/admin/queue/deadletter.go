package queue

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/protocol/ancestry"
)

const (
	// headerPrefix starts the names of the headers that a broker adds to a dead letter (KIP-1191).
	headerPrefix = "__dlq.errors."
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
	// lostSource means that a restore has lost the job at Source.
	lostSource bool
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

// duplicateFilter remembers the times of at least the last duplicateWindow dead letters.
type duplicateFilter struct {
	recent, older map[letterIdentity]int64
	// replaced reports whether the record at a location was written in the interval (after, until].
	replaced func(at Location, after, until time.Time) (bool, error)
	// lostSource returns the field of that name.
	lostSource func(DeadLetter) (bool, error)
}

// letterIdentity identifies a dead letter. It includes checksums of the content, because a
// recreated topic reuses offsets.
type letterIdentity struct {
	source     Location
	key, value uint32
	lostSource bool
}

// add records a dead letter and reports whether it is new. One that equals an earlier one is new if
// its job is newer than that dead letter, because the job is then from a recreated topic.
func (f *duplicateFilter) add(letter DeadLetter) (bool, error) {
	id := letterIdentity{source: letter.Source, lostSource: letter.lostSource}
	if letter.job != nil {
		id.key, id.value = crc32.ChecksumIEEE(letter.job.Key), crc32.ChecksumIEEE(letter.job.Value)
	}
	earlier, found := f.recent[id]
	if !found {
		earlier, found = f.older[id]
	}
	if found {
		if isNew, err := f.replaced(letter.Source, time.UnixMilli(earlier), letter.Time); !isNew {
			return false, err
		}
	}
	if len(f.recent)%duplicateWindow == 0 {
		f.recent, f.older = map[letterIdentity]int64{}, f.recent
	}
	f.recent[id] = letter.Time.UnixMilli()
	return true, nil
}

// newLetters returns the group's dead letters among the records before end, without duplicates.
func (f *duplicateFilter) newLetters(records []*kgo.Record, group string, end int64) (
	letters []DeadLetter, err error) {
	for _, record := range records {
		letter, ok := parseDeadLetter(record, group)
		if !ok || record.Offset >= end {
			continue
		}
		if letter.lostSource, err = f.lostSource(letter); err != nil {
			return nil, err
		}
		if ok, err = f.add(letter); err != nil {
			return nil, err
		} else if ok {
			letters = append(letters, letter)
		}
	}
	return letters, nil
}

// scanSpans reads the spans in chunks and calls visit with the queue's dead letters in each chunk,
// without duplicates. rest is the part of the span after the chunk. If a span cannot be read, the
// scan continues with the other spans and returns the error at the end.
func (c *Client) scanSpans(ctx context.Context, name string, spans []span,
	visit func(letters []DeadLetter, rest span) error) (unreadable error) {
	sources := originals{client: c}
	seen := duplicateFilter{replaced: func(at Location, after, until time.Time) (bool, error) {
		return sources.writtenBetween(ctx, at, after, until)
	}}
	restores := ancestries{client: c, known: map[string]ancestry.Topic{}}
	seen.lostSource = func(letter DeadLetter) (bool, error) { return restores.lostSource(ctx, letter) }
	for _, s := range spans {
		for s.Offset < s.end {
			got, err := c.fetchStored(ctx, s.Location, chunkBytes)
			if err == nil && got.topicID != s.topicID {
				err = errRecreated(s.Topic)
			} else if err == nil && got.Next <= s.Offset {
				err = wrap("read "+s.String(), kerr.OffsetNotAvailable)
			}
			var letters []DeadLetter
			if err == nil {
				letters, err = seen.newLetters(got.Records, name, s.end)
			}
			if err != nil {
				s.err = err
				break
			}
			s.Offset = min(got.Next, s.end)
			if err := visit(letters, s); err != nil {
				return err
			}
		}
		unreadable = cmp.Or(unreadable, s.err)
	}
	return unreadable
}

var errScanLimit = errors.New("scan limit reached")

func (c *Client) countDead(ctx context.Context, q *Queue, topic string) error {
	spans, err := c.pendingSpans(ctx, q.Name, topic, false)
	if err != nil {
		return err
	}
	var dead, chunks int64
	err = c.scanSpans(ctx, q.Name, spans, func(letters []DeadLetter, _ span) error {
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
