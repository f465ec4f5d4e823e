package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/batch"
	"odradek/core/kafka"
)

const (
	// keyedBatchBytes is the size of a batch: the default batch.size of Kafka's producer.
	keyedBatchBytes = 16 << 10
	// keyedInFlight is enough requests in flight to keep the broker busy.
	keyedInFlight = 32
	// keySize is the size of a key, an integer in the format of Kafka's LongSerializer.
	keySize = 8
	// numberSize is the size of the record number at the start of each value.
	numberSize = 4
)

// canaryKey is the key of the canary records, whose removal shows that compaction has finished.
const canaryKey = "canary"

// keyedLog writes one partition of a compacted topic and tracks its expected contents. It writes
// each key once and then overwrites random keys.
type keyedLog struct {
	topic     string
	partition int32
	leader    string
	dial      connection.Dialer
	conn      *rawconn.Pipeline
	producer  kafka.ProducerID
	epoch     kafka.ProducerEpoch
	// records counts the records written. noise supplies random bytes for values.
	records int64
	noise   []byte
	// newest holds, for each key, the number of the last record written with it. Records are numbered
	// from 1. verify sets an entry to 0 when it has seen the key.
	newest []uint32
	// canary is the offset of a record near the end of the log that has the same key as the next
	// record. Once that offset is gone from the log, compaction has reached the end.
	canary int64
	// end is the log end offset.
	end int64
}

// open connects to the leader as an idempotent producer, so that the broker enforces the order of
// pipelined requests.
func (l *keyedLog) open(ctx context.Context, client *kgo.Client) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionTimeoutMillis = -1
	response, err := request.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return err
	}
	l.producer = kafka.ProducerID(response.ProducerID)
	l.epoch = kafka.ProducerEpoch(response.ProducerEpoch)
	l.noise = make([]byte, 1<<20)
	random := rand.NewChaCha8([32]byte{byte(l.partition)})
	if _, err := random.Read(l.noise); err != nil {
		return err
	}
	conn, err := l.dial(ctx, l.leader)
	if err == nil {
		l.conn = rawconn.NewPipeline(conn, keyedInFlight)
	}
	return err
}

// fill writes at least the given number of bytes and adds its progress to written.
func (l *keyedLog) fill(bytes int64, valueBytes int, written *atomic.Int64) error {
	var key [keySize]byte
	value := make([]byte, valueBytes)
	random := rand.New(rand.NewPCG(uint64(l.partition), uint64(len(l.newest))))
	for size := int64(0); size < bytes; {
		b := l.batch()
		now := kafka.Timestamp(time.Now().UnixMilli())
		for b.Size()+valueBytes < keyedBatchBytes || b.Count() == 0 {
			number := l.records + int64(b.Count()) + 1
			keyIndex := number - 1
			if keyIndex >= int64(len(l.newest)) {
				keyIndex = random.Int64N(int64(len(l.newest)))
			}
			l.newest[keyIndex] = uint32(number)
			binary.BigEndian.PutUint64(key[:], uint64(keyIndex))
			copy(value, l.noise[number*97%int64(len(l.noise)-valueBytes):])
			binary.BigEndian.PutUint32(value, uint32(number))
			b.Append(now, key[:], value)
		}
		batchBytes, err := l.put(b)
		if err != nil {
			return err
		}
		size += batchBytes
		written.Add(batchBytes)
	}
	return nil
}

func (l *keyedLog) batch() *batch.Builder {
	return batch.NewBuilder().Producer(l.producer, l.epoch, kafka.Sequence(0).Plus(int32(l.records)))
}

// put sends a batch without waiting for the response, and returns its size.
func (l *keyedLog) put(b *batch.Builder) (int64, error) {
	built := b.Build()
	l.records += int64(b.Count())
	return int64(len(built)), l.conn.Send(produceRequest(l.topic, l.partition, built),
		func(frame []byte) error {
			_, err := decodeProduce(frame)
			return err
		})
}

// putCanary writes a record with canaryKey and returns its offset.
func (l *keyedLog) putCanary() (offset int64, err error) {
	b := l.batch()
	b.Append(kafka.Timestamp(time.Now().UnixMilli()), []byte(canaryKey), []byte{})
	l.records++
	request := produceRequest(l.topic, l.partition, b.Build())
	err = l.conn.Call(request, func(frame []byte) (err error) {
		offset, err = decodeProduce(frame)
		return err
	})
	l.end = offset + 1
	return offset, err
}

// compacted reports whether compaction has removed the canary.
func (l *keyedLog) compacted() (bool, error) {
	request, present := fetchRequest(l.topic, l.partition, l.canary), true
	request.MaxBytes = keyedBatchBytes
	err := l.conn.Call(request, func(frame []byte) (err error) {
		present, err = l.hasCanary(frame)
		return err
	})
	return !present, err
}

// hasCanary reports whether a Fetch response for the canary's offset contains the canary.
func (l *keyedLog) hasCanary(frame []byte) (bool, error) {
	p, err := decodeFetch(frame)
	if err != nil {
		return false, err
	}
	b, _, err := batch.Next(p.RecordBatches)
	if err != nil {
		return false, err
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		if b.Offset(records.Record()) == kafka.Offset(l.canary) {
			return true, nil
		}
	}
	return false, records.Err()
}

// verify checks that a consumed record is the latest for its key, and marks the key as seen.
func (l *keyedLog) verify(r *kgo.Record) error {
	if string(r.Key) == canaryKey {
		return nil
	}
	if len(r.Key) != keySize || len(r.Value) < numberSize {
		return fmt.Errorf("unexpected record at offset %d", r.Offset)
	}
	key, number := binary.BigEndian.Uint64(r.Key), binary.BigEndian.Uint32(r.Value)
	if key >= uint64(len(l.newest)) || number == 0 || l.newest[key] != number {
		return fmt.Errorf("offset %d holds record %d of partition %d, which is not the latest for its "+
			"key",
			r.Offset, number, l.partition)
	}
	l.newest[key] = 0
	return nil
}

// missing returns an error if verify has not seen every key.
func (l *keyedLog) missing() error {
	for key, number := range l.newest {
		if number != 0 {
			return fmt.Errorf("partition %d has lost key %d, written last by record %d",
				l.partition, key, number)
		}
	}
	return nil
}

// close closes the connection if it is open.
func (l *keyedLog) close() error {
	if l.conn == nil {
		return nil
	}
	return l.conn.Close()
}
