package queue

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// originalsBytes limits a fetch from a source partition.
	originalsBytes = 64 << 10
	// originalsPartitionsMax bounds the source partitions whose last fetch is kept.
	originalsPartitionsMax = 32
)

// originals reads the source records of dead letters that existed before its first use.
type originals struct {
	client *Client
	// known is keyed by the location of a partition's offset 0.
	known map[Location]*sourcePartition
}

// sourcePartition is what earlier reads have shown about a partition.
type sourcePartition struct {
	// records is the result of the last fetch.
	records []*kgo.Record
	// No source record is outside [start, end). end is -1 if unknown.
	start, end int64
	// denied is set once ACLs have prevented a read.
	denied error
}

// find returns the record at a location, or nil if it does not exist.
func (o *originals) find(ctx context.Context, at Location) (*kgo.Record, error) {
	key := Location{at.Topic, at.Partition, 0}
	if o.known[key] == nil {
		if len(o.known)%originalsPartitionsMax == 0 {
			o.known = map[Location]*sourcePartition{}
		}
		o.known[key] = &sourcePartition{end: -1}
	}
	p := o.known[key]
	if record := p.find(at.Offset); record != nil || p.excludes(at.Offset) || p.denied != nil {
		return record, p.denied
	}
	got, err := o.client.fetchStored(ctx, at, originalsBytes)
	p.records = got.Records
	switch {
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		p.denied = err
	case errors.Is(err, kerr.OffsetOutOfRange):
		_ = o.readBounds(ctx, at, p) // only saves later fetches
		return nil, nil
	case err == nil && got.Next <= at.Offset:
		// The record may exist, but be above the high watermark of a new leader.
		if err = o.readBounds(ctx, at, p); err != nil || !p.excludes(at.Offset) {
			err = wrap("read "+at.String(), cmp.Or[error](err, kerr.OffsetNotAvailable))
		}
	}
	return p.find(at.Offset), err
}

func (o *originals) readBounds(ctx context.Context, at Location, p *sourcePartition) error {
	topic, err := o.client.topic(ctx, at.Topic)
	if err != nil {
		return err
	}
	log := o.client.offsets(topic).Readable(ctx, at.Topic, []int32{at.Partition})[at.Partition]
	if log.Err == nil {
		p.start, p.end = log.Start, log.End
	}
	return log.Err
}

func (p *sourcePartition) excludes(offset int64) bool {
	return offset < p.start || p.end >= 0 && offset >= p.end
}

func (p *sourcePartition) find(offset int64) *kgo.Record {
	i, found := slices.BinarySearchFunc(p.records, offset,
		func(r *kgo.Record, offset int64) int { return cmp.Compare(r.Offset, offset) })
	if !found {
		return nil
	}
	return p.records[i]
}

// writtenBetween reports whether the record at a location has a timestamp in (after, until]. It is
// false if the record does not exist or ACLs deny it.
func (o *originals) writtenBetween(ctx context.Context, at Location, after, until time.Time) (
	bool, error) {
	// find would wait for a missing partition to appear.
	topic, err := o.client.topic(ctx, at.Topic)
	var record *kgo.Record
	if _, found := topic.Partitions[at.Partition]; found && err == nil {
		record, err = o.find(ctx, at)
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.InvalidTopicException) ||
		errors.Is(err, kerr.TopicAuthorizationFailed) {
		return false, nil
	}
	return record != nil && record.Timestamp.After(after) && !record.Timestamp.After(until), err
}

// findCopied returns the record from which a dead letter was copied, or nil if the record at its
// source is missing, has another key or value, or is denied by ACLs.
func (o *originals) findCopied(ctx context.Context, letter DeadLetter) (*kgo.Record, error) {
	original, err := o.find(ctx, letter.Source)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return nil, nil
	}
	if original == nil || !bytes.Equal(original.Key, letter.job.Key) ||
		!bytes.Equal(original.Value, letter.job.Value) {
		return nil, err
	}
	return original, nil
}
