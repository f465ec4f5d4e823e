package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"odradek/cmd/odradek/internal/connection"
	"odradek/core/batch"
	"odradek/core/kafka"
)

const (
	// benchFetchVersion is the newest version of Fetch of which an answer has no fields of
	// variable size before the records, but for the topic's name.
	benchFetchVersion = 11
	// benchFetchBytes is what consumers ask of a partition by default.
	benchFetchBytes = 1 << 20
	// discardBytes is how much the kernel is told to drop at a time.
	discardBytes = 1 << 20
)

// recordsPart is one connection of `odradek bench records` at a time, and its partition, which
// has the same batch again and again.
type recordsPart struct {
	partition int32
	leader    string
	dial      connection.Dialer
	format    *kmsg.RequestFormatter
	records   []byte
	count     int64
	// written is how many batches were acknowledged.
	written int64
}

// benchBatch makes a batch of at most so many bytes, or of one record, and says how many it has.
func benchBatch(batchBytes, valueBytes int) (built []byte, records int64) {
	chance, value := rand.NewChaCha8([32]byte{}), make([]byte, valueBytes)
	b, now := batch.NewBuilder(), kafka.Timestamp(time.Now().UnixMilli())
	// A record of its own takes up to 20 bytes beside its value.
	for b.Count() == 0 || b.Size()+valueBytes+20 <= batchBytes {
		_, _ = chance.Read(value) // it never fails
		b.Append(now, nil, value)
	}
	return b.Build(), int64(b.Count())
}

// write writes so many bytes, and waits until all is acknowledged.
func (p *recordsPart) write(
	ctx context.Context, inFlight int, bytes int64, done *benchCount,
) error {
	conn, err := dialPipeline(ctx, p.dial, p.leader, inFlight)
	if err != nil {
		return err
	}
	conn.format = p.format
	request := produceRequest(recordsTopic, p.partition, p.records)
	for size := int64(0); size < bytes && err == nil; size += int64(len(p.records)) {
		err = conn.queue(request, func(answer []byte) error {
			_, err := produced(answer)
			p.written++
			done.bytes.Add(int64(len(p.records)))
			done.requests.Add(1)
			return err
		})
	}
	return errors.Join(err, conn.finish())
}

// read reads the partition for a time, from the beginning again when it has come to the end.
func (p *recordsPart) read(ctx context.Context, whole time.Duration, done *benchCount) error {
	conn, err := p.dial(ctx, p.leader)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })()
	var frame []byte
	dropped, next := make([]byte, discardBytes), int64(0)
	for until := time.Now().Add(whole); time.Now().Before(until); {
		frame = p.format.AppendRequest(frame[:0], benchFetch(recordsTopic, p.partition, next*p.count), 0)
		if _, err := conn.Write(frame); err != nil {
			return err
		}
		bytes, err := p.answer(conn, dropped)
		if err != nil {
			return err
		}
		done.bytes.Add(bytes)
		done.requests.Add(1)
		if next += bytes / int64(len(p.records)); next >= p.written {
			next = 0
		}
	}
	return nil
}

// benchFetch is what a consumer with default settings asks of one partition, without a session.
func benchFetch(topicName string, number int32, offset int64) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxBytes, request.SessionEpoch = benchFetchVersion, 50<<20, -1
	request.MinBytes, request.MaxWaitMillis = 1, 500
	topic, partition := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.Topic, partition.Partition, partition.FetchOffset = topicName, number, offset
	partition.PartitionMaxBytes = benchFetchBytes
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// answer reads the answer to a fetch, and returns how many bytes of whole batches it had.
func (p *recordsPart) answer(conn net.Conn, dropped []byte) (int64, error) {
	// length, correlation id, throttle time, error, session, one topic, its name, one partition:
	// number, error, highWatermark, lastStableOffset, logStartOffset, no aborted transactions,
	// preferred replica, length of the records
	const topicAt = 4 + 4 + 4 + 2 + 4 + 4
	const partitionAt = topicAt + 2 + len(recordsTopic) + 4
	const recordsAt = partitionAt + 4 + 2 + 8 + 8 + 8 + 4 + 4 + 4
	var head [recordsAt]byte
	n, err := io.ReadAtLeast(conn, head[:], topicAt)
	if err != nil {
		return 0, err
	}
	if binary.BigEndian.Uint32(head[:]) == topicAt-4 { // no topics: throttled, or refused
		return 0, kerr.ErrorForCode(int16(binary.BigEndian.Uint16(head[4+4+4:])))
	}
	if _, err := io.ReadFull(conn, head[n:]); err != nil {
		return 0, err
	}
	code := int16(binary.BigEndian.Uint16(head[partitionAt+4:]))
	if err := kerr.ErrorForCode(code); err != nil {
		return 0, fmt.Errorf("partition %d: %w", p.partition, err)
	}
	rest := int64(binary.BigEndian.Uint32(head[:])) + 4 - int64(len(head))
	bytes := int64(int32(binary.BigEndian.Uint32(head[recordsAt-4:])))
	if bytes != rest || bytes < int64(len(p.records)) {
		return 0, fmt.Errorf("an answer with %d bytes of records in %d", bytes, rest)
	}
	return bytes / int64(len(p.records)) * int64(len(p.records)), discard(conn, rest, dropped)
}

// discard has the kernel drop what comes next: nothing is copied. With TLS it must be read.
func discard(conn net.Conn, bytes int64, room []byte) error {
	socket, ok := conn.(*net.TCPConn)
	if !ok {
		_, err := io.CopyN(io.Discard, conn, bytes)
		return err
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	for bytes > 0 && err == nil {
		var n int
		var failed error
		err = raw.Read(func(fd uintptr) bool {
			n, _, failed = unix.Recvfrom(int(fd), room[:min(bytes, int64(len(room)))], unix.MSG_TRUNC)
			return !errors.Is(failed, unix.EAGAIN)
		})
		switch {
		case err != nil || errors.Is(failed, unix.EINTR):
		case failed != nil:
			return failed
		case n == 0:
			return io.ErrUnexpectedEOF
		default:
			bytes -= int64(n)
		}
	}
	return err
}
