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

	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/rawconn"
	"odradek/core/batch"
	"odradek/core/kafka"
)

const (
	// keyedBatchBytes is the size of a batch: the default batch.size of Kafka's producer.
	keyedBatchBytes = 16 << 10
	// keyedInFlight keeps the broker busy while its answers are on their way.
	keyedInFlight = 32
	// keySize is that of a key: a number, as Kafka's LongSerializer writes it.
	keySize = 8
	// numberSize is that of a record's number, with which its value begins.
	numberSize = 4
)

// canaryKey is that of records that are not among the numbered ones.
const canaryKey = "canary"

// keyedLog is one partition of a compacted topic, and what was written to it: first each of its
// keys once, then again and again one of them by chance.
type keyedLog struct {
	topic     string
	partition int32
	leader    string
	dial      connection.Dialer
	conn      *rawconn.Pipeline
	producer  kafka.ProducerID
	epoch     kafka.ProducerEpoch
	// records is how many were written; noise is what values are made of.
	records int64
	noise   []byte
	// newest has the number of the newest record of each key; records are numbered from 1.
	// Reading the log back sets it to 0.
	newest []uint32
	// canary is the offset of a record that a newer one follows at once: compaction has come to
	// the end of the log when it is gone.
	canary int64
	// end is the offset behind the last record.
	end int64
}

// open connects to the leader as an idempotent producer: it is the broker that makes sure of the
// order of what is under way.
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
	chance := rand.NewChaCha8([32]byte{byte(l.partition)})
	if _, err := chance.Read(l.noise); err != nil {
		return err
	}
	conn, err := l.dial(ctx, l.leader)
	if err == nil {
		l.conn = rawconn.NewPipeline(conn, keyedInFlight)
	}
	return err
}

// fill writes so many bytes of records, with values of a size, and adds them to written.
func (l *keyedLog) fill(bytes int64, valueBytes int, written *atomic.Int64) error {
	var key [keySize]byte
	value := make([]byte, valueBytes)
	chance := rand.New(rand.NewPCG(uint64(l.partition), uint64(len(l.newest))))
	for size := int64(0); size < bytes; {
		b := l.batch()
		now := kafka.Timestamp(time.Now().UnixMilli())
		for b.Size()+valueBytes < keyedBatchBytes || b.Count() == 0 {
			number := l.records + int64(b.Count()) + 1
			which := number - 1
			if which >= int64(len(l.newest)) {
				which = chance.Int64N(int64(len(l.newest)))
			}
			l.newest[which] = uint32(number)
			binary.BigEndian.PutUint64(key[:], uint64(which))
			copy(value, l.noise[number*97%int64(len(l.noise)-valueBytes):])
			binary.BigEndian.PutUint32(value, uint32(number))
			b.Append(now, key[:], value)
		}
		made, err := l.put(b)
		if err != nil {
			return err
		}
		size += made
		written.Add(made)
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
			_, err := produced(frame)
			return err
		})
}

// putCanary writes a record with canaryKey and returns its offset.
func (l *keyedLog) putCanary() (offset int64, err error) {
	b := l.batch()
	b.Append(kafka.Timestamp(time.Now().UnixMilli()), []byte(canaryKey), []byte{})
	l.records++
	err = l.conn.Call(produceRequest(l.topic, l.partition, b.Build()), func(frame []byte) (err error) {
		offset, err = produced(frame)
		return err
	})
	l.end = offset + 1
	return offset, err
}

// compacted reports whether compaction has removed the canary.
func (l *keyedLog) compacted() (bool, error) {
	request, present := benchFetch(l.topic, l.partition, l.canary), true
	request.MaxBytes = keyedBatchBytes
	err := l.conn.Call(request, func(frame []byte) (err error) {
		present, err = l.hasCanary(frame)
		return err
	})
	return !present, err
}

// hasCanary looks for the canary in the answer to a Fetch from its offset on.
func (l *keyedLog) hasCanary(answer []byte) (bool, error) {
	p, err := onlyFetched(answer)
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

// see takes note of a record that is read back: it has to be its key's newest.
func (l *keyedLog) see(r *kgo.Record) error {
	if string(r.Key) == canaryKey {
		return nil
	}
	if len(r.Key) != keySize || len(r.Value) < numberSize {
		return fmt.Errorf("a record at %d that nobody wrote", r.Offset)
	}
	key, number := binary.BigEndian.Uint64(r.Key), binary.BigEndian.Uint32(r.Value)
	if key >= uint64(len(l.newest)) || number == 0 || l.newest[key] != number {
		return fmt.Errorf("the record at %d is number %d of partition %d, and not the newest of its key",
			r.Offset, number, l.partition)
	}
	l.newest[key] = 0
	return nil
}

// missing says whether a key was not seen.
func (l *keyedLog) missing() error {
	for key, number := range l.newest {
		if number != 0 {
			return fmt.Errorf("partition %d has lost key %d, written last by record %d",
				l.partition, key, number)
		}
	}
	return nil
}

// close ends the connection, if there is one.
func (l *keyedLog) close() error {
	if l.conn == nil {
		return nil
	}
	return l.conn.Close()
}
