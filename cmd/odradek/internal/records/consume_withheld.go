package records

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/rawfetch"
	"odradek/core/kafka"
)

// openTransactions has the offsets of a partition's open transactions, by producer ID.
type openTransactions map[int64]struct{ first, last int64 }

// has reports whether a record belongs to one of the transactions.
func (open openTransactions) has(record *kgo.Record) bool {
	offsets, found := open[record.ProducerID]
	return found && record.Attrs.IsTransactional() && record.Offset >= offsets.first
}

// add accounts for the next record or marker. It returns the offset after the last record whose
// outcome this settles, or 0.
func (open openTransactions) add(record *kgo.Record) (settled int64) {
	offsets, found := open[record.ProducerID]
	switch {
	case !record.Attrs.IsTransactional():
		return record.Offset + 1
	case record.Attrs.IsControl() && found:
		delete(open, record.ProducerID)
		return offsets.last + 1
	case record.Attrs.IsControl():
		return 0
	case !found:
		offsets.first = record.Offset
	}
	offsets.last = record.Offset
	open[record.ProducerID] = offsets
	return 0
}

// includeWithheld extends each log from its last stable offset over the records that are committed
// already, but that an open transaction withholds. It returns the transactions that are open at the
// high watermark. Those must be omitted even if they commit meanwhile: the rest of their records
// can lie beyond the end, in any partition.
func (o *consume) includeWithheld(
	ctx context.Context, query admin.OffsetQuery, logs map[int32]admin.Readable,
) map[int32]openTransactions {
	topic := query.Topics[o.topic]
	online := slices.DeleteFunc(slices.Collect(maps.Keys(logs)),
		func(p int32) bool { return logs[p].Err != nil })
	ends := query.List(ctx, admin.Assignment{{Topic: o.topic, Partitions: online}},
		kafka.LatestTimestamp)
	all := map[int32]openTransactions{}
	for p, end := range ends[o.topic] {
		log, open := logs[p], openTransactions{}
		stable := log.End
		wanted := rawfetch.Partition{Topic: o.topic, TopicID: topic.ID, Index: p, Offset: stable,
			BytesMax: consumerPartitionBytesMax}
		for log.Err = end.Err; log.Err == nil && wanted.Offset < end.Offset; {
			var records []*kgo.Record
			records, wanted.Offset, log.Err = o.fetchUnstable(ctx, query.Client,
				topic.Partitions[p].Leader, wanted)
			for _, record := range records {
				if record.Offset < end.Offset {
					log.End = max(log.End, open.add(record))
				}
			}
			if o.follows() && log.End > stable { // a follower omits nothing, and needs no more
				log.End = end.Offset
				break
			}
		}
		logs[p], all[p] = log, open
	}
	return all
}

// fetchUnstable returns records and markers regardless of the last stable offset, and the offset at
// which to continue.
func (o *consume) fetchUnstable(
	ctx context.Context, client *kgo.Client, leader int32, wanted rawfetch.Partition,
) ([]*kgo.Record, int64, error) {
	result, err := o.fetchFrom(ctx, client.Broker(int(leader)), rawfetch.Options{}, wanted)
	if errors.Is(err, kerr.ThrottlingQuotaExceeded) {
		return nil, wanted.Offset, nil // the client delays the next request
	}
	if err != nil {
		return nil, wanted.Offset, err
	}
	fetched, next := rawfetch.Options{KeepMarkers: true}.Records(client, wanted, result)
	if next == wanted.Offset {
		return nil, next, cmp.Or[error](fetched.Err, kerr.OffsetNotAvailable)
	}
	return fetched.Records, next, fetched.Err
}
