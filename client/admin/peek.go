package admin

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/rawfetch"
)

// Peek is a single fetch from one partition. It neither waits nor retries.
type Peek struct {
	Leader    int32
	Topic     string
	TopicID   [16]byte
	Partition int32
	Offset    int64
	// BytesMax limits the response, except that the first batch is always complete.
	BytesMax int32
	// Committed selects read_committed.
	Committed bool
}

// Peeked is the result of a Peek.
type Peeked struct {
	// Records are at or after the requested offset, and exclude transaction markers.
	Records []*kgo.Record
	// Next is the offset at which to continue.
	Next int64
	// Bytes is the size of the batches as they are stored.
	Bytes int
	// HighWatermark and LastStableOffset are the leader's.
	HighWatermark, LastStableOffset int64
}

// ErrDownloading is the error for a result of which IsDownloading is true.
var ErrDownloading = errors.New("the leader has not downloaded the record from remote storage yet")

// IsDownloading reports whether the leader has returned nothing, although it has later records.
func (p Peeked) IsDownloading() bool { return p.Bytes == 0 && p.Next < p.HighWatermark }

// Fetch sends the request to the leader.
func (p Peek) Fetch(ctx context.Context, client *kgo.Client) (Peeked, error) {
	options := rawfetch.Options{Committed: p.Committed}
	wanted := rawfetch.Partition{
		Topic: p.Topic, TopicID: p.TopicID, Index: p.Partition, Offset: p.Offset, BytesMax: p.BytesMax}
	response, err := options.Request(wanted).RequestWith(ctx, client.Broker(int(p.Leader)))
	if err != nil {
		return Peeked{}, err
	}
	result, err := rawfetch.Single(response)
	if err != nil {
		return Peeked{}, err
	}
	fetched, next := options.Records(client, wanted, result)
	return Peeked{fetched.Records, next, len(result.RecordBatches), result.HighWatermark,
		result.LastStableOffset}, fetched.Err
}
