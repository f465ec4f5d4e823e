package rawfetch

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordBytesMin is the size of an empty record.
const recordBytesMin = 7

// Watch finds the partitions in which kgo's consumer may have skipped records. kgo ends a batch at
// a malformed record without an error, which leaves a gap in the offsets, as compaction does.
// Options.Records tells the two apart, and a Watch saves that second fetch for almost all gaps.
//
// It compares the records that kgo allocates for each batch with those that it decodes. The zero
// value is ready to use.
type Watch struct {
	// Pool, if set, provides the records.
	Pool kgo.PoolRecords

	mutex sync.Mutex
	// undecoded counts the records that are being decoded, or were skipped.
	undecoded int
	// unbalanced has the partitions that were decoded since undecoded was last zero.
	unbalanced map[topicPartition]bool
	// capped has those with a batch for which kgo may have allocated less than its header declares.
	capped map[topicPartition]bool
}

type topicPartition struct {
	topic string
	index int32
}

// Options returns the options that attach the Watch to a client.
func (w *Watch) Options() []kgo.Opt { return []kgo.Opt{kgo.WithPools(w), kgo.WithHooks(w)} }

// Suspects reports whether a gap in a partition's polled records may be a malformed batch.
func (w *Watch) Suspects(topic string, partition int32) bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	p := topicPartition{topic, partition}
	return w.unbalanced[p] || w.capped[p]
}

// GetRecords implements kgo.PoolRecords.
func (w *Watch) GetRecords(n int) []kgo.Record {
	w.mutex.Lock()
	w.undecoded += n
	w.mutex.Unlock()
	if w.Pool == nil {
		return make([]kgo.Record, n)
	}
	return w.Pool.GetRecords(n)
}

// PutRecords implements kgo.PoolRecords.
func (w *Watch) PutRecords(records []kgo.Record) {
	if w.Pool != nil {
		w.Pool.PutRecords(records)
	}
}

// OnFetchBatchRead implements kgo.HookFetchBatchRead.
func (w *Watch) OnFetchBatchRead(
	_ kgo.BrokerMetadata, topic string, partition int32, m kgo.FetchBatchMetrics,
) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.capped == nil {
		w.capped = map[topicPartition]bool{}
		w.unbalanced = map[topicPartition]bool{}
	}
	p := topicPartition{topic, partition}
	if m.UncompressedBytes > 0 && m.NumRecords == m.UncompressedBytes/recordBytesMin {
		w.capped[p] = true
	}
	w.undecoded -= m.NumRecords
	if w.undecoded == 0 {
		clear(w.unbalanced)
	} else {
		w.unbalanced[p] = true
	}
}
