package franz

import (
	"cmp"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
)

const (
	// batchBytesDefault and batchBytesMin are the default and the minimum of
	// kgo.ProducerBatchMaxBytes.
	batchBytesDefault = 1_000_012
	batchBytesMin     = 512
	// batchPrefixBytes is the size of the length prefix that kgo counts as part of a batch.
	batchPrefixBytes = 4
	// requestOverheadBytes allows for the fields of a produce request that surround one batch.
	requestOverheadBytes = 1024
)

// batcher implements gateway.ProducerConfig.Batching. kgo reads a topic's limit only once, and
// never sends a record above it. For a strict topic, kgo therefore gets the client's limit, and the
// batcher ends each batch with a flush.
type batcher struct {
	batching   func(topic string) gateway.Batching
	explicit   func(topic string) int32 // the user's kgo.ProducerBatchMaxBytes, or nil
	requestMax int                      // the size of the largest batch that fits in a request
	compressed bool

	limits    sync.Map // the limit that kgo applies to each topic; read by kgo's goroutines
	strict    map[string]bool
	latest    string                         // the latest topic, if it is not strict
	unflushed map[gateway.TopicPartition]int // the size of each open batch of a strict topic
}

func (g *Gateway) newBatcher(batching func(topic string) gateway.Batching) *batcher {
	b := &batcher{batching: batching,
		explicit:   g.admin.OptValue(kgo.ProducerBatchMaxBytesFn).(func(string) int32),
		requestMax: int(g.admin.OptValue(kgo.BrokerMaxWriteBytes).(int32)) - requestOverheadBytes,
		compressed: g.admin.OptValue(kgo.WithCompressor) != nil,
		strict:     map[string]bool{}, unflushed: map[gateway.TopicPartition]int{}}
	// Validation calls the function that is in effect, which is this one unless the user has set one.
	unset := kgo.ProducerBatchMaxBytesFn(func(string) int32 {
		b.explicit = nil
		return batchBytesMin
	})
	_ = validateOptions([]kgo.Opt{unset}, g.options) // New has validated them
	return b
}

// option returns the option that makes a client follow the batcher.
func (b *batcher) option() kgo.Opt {
	return kgo.ProducerBatchMaxBytesFn(func(topic string) int32 { return int32(b.limit(topic)) })
}

func (b *batcher) limit(topic string) int {
	if limit, ok := b.limits.Load(topic); ok {
		return limit.(int)
	}
	return batchBytesMin
}

// clientMax returns the size of the largest batch that the client's options allow.
func (b *batcher) clientMax(topic string) int {
	if b.explicit != nil {
		return int(b.explicit(topic))
	}
	return b.requestMax
}

// bytesMax returns the size at which a topic's batch is full, and whether the topic must be strict.
func (b *batcher) bytesMax(topic string) (int, bool) {
	batching, fallback := b.batching(topic), batchBytesDefault
	if b.explicit != nil {
		fallback = b.clientMax(topic)
	}
	bytesMax := min(cmp.Or(batching.BytesMax, fallback), b.clientMax(topic))
	return bytesMax, batching.Strict || bytesMax < batchBytesMin
}

// add is called before kgo receives r. It reports whether to flush first.
func (b *batcher) add(p gateway.TopicPartition, r *gateway.Record) (flush bool) {
	if p.Topic == b.latest {
		return false
	}
	strict, known := b.strict[p.Topic]
	if !known {
		var limit int
		if limit, strict = b.bytesMax(p.Topic); strict {
			limit = b.clientMax(p.Topic)
		}
		b.strict[p.Topic] = strict
		b.limits.Store(p.Topic, limit)
	}
	if !strict {
		b.latest = p.Topic
		return false
	}
	bytesMax, _ := b.bytesMax(p.Topic)
	if open := b.unflushed[p]; open > 0 && gateway.AppendedBytes(open, r) > bytesMax {
		flush = true
		b.flushed()
	}
	b.unflushed[p] = gateway.AppendedBytes(b.unflushed[p], r)
	return flush
}

func (b *batcher) flushed() { clear(b.unflushed) }

// reject describes the failure of r, which is the first record to fail. It returns nil if the
// failure is not about records. It may be called from kgo's callbacks.
func (b *batcher) reject(r *kgo.Record, err error) *gateway.Rejection {
	cause := gateway.CauseOf(err)
	if cause == gateway.NotRejected {
		return nil
	}
	first := recordOf(r).Clone()
	rejection := &gateway.Rejection{TopicPartition: at(r.Topic, r.Partition), Cause: cause,
		Err: classify(err), First: first, Records: 1, Bytes: gateway.BatchBytes(&first),
		Compressed: b.compressed}
	if limit := b.limit(r.Topic); cause == gateway.TooLarge &&
		rejection.Bytes+batchPrefixBytes > limit {
		if rejection.Unsent = limit < b.clientMax(r.Topic); !rejection.Unsent {
			rejection.ClientBytesMax = limit - batchPrefixBytes
		}
	}
	return rejection
}

// extend adds a further failed record to a rejection, if the two may have shared a batch.
func extend(rejection *gateway.Rejection, r *kgo.Record) {
	if rejection.TopicPartition == at(r.Topic, r.Partition) &&
		!rejection.Unsent && rejection.ClientBytesMax == 0 {
		record := recordOf(r)
		rejection.Records++
		rejection.Bytes = gateway.AppendedBytes(rejection.Bytes, &record)
	}
}

func recordOf(r *kgo.Record) gateway.Record {
	record := gateway.Record{Key: r.Key, Value: r.Value, Timestamp: r.Timestamp.UnixMilli()}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, gateway.Header(h))
	}
	return record
}
