package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/rawconn"
	"odradek/cmd/odradek/internal/connection"
)

// recordsWorker writes and reads one partition, in which every batch is identical.
type recordsWorker struct {
	partition int32
	leader    string
	dial      connection.Dialer
	clientID  string
	records   []byte
	count     int64
	// written counts the acknowledged batches.
	written int64
}

// write produces at least the given number of bytes and waits for all acknowledgements.
func (w *recordsWorker) write(
	ctx context.Context, inFlight int, bytes int64, done *counters,
) error {
	conn, err := w.dial(ctx, w.leader)
	if err != nil {
		return err
	}
	conn.SetClientID(w.clientID)
	to := rawPartition{Topic: recordsTopic, Index: w.partition}
	return repeatBatch(rawconn.NewPipeline(conn, inFlight), to, w.records,
		batchCount(w.records, bytes), func() {
			w.written++
			done.bytes.Add(int64(len(w.records)))
			done.requests.Add(1)
		})
}

// read fetches for the given duration, restarting from offset 0 at the end of the log.
func (w *recordsWorker) read(ctx context.Context, duration time.Duration, done *counters) error {
	conn, err := w.dial(ctx, w.leader)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetClientID(w.clientID)
	next := int64(0)
	for until := time.Now().Add(duration); time.Now().Before(until); {
		if err := conn.Send(fetchRequest(recordsTopic, w.partition, next*w.count)); err != nil {
			return err
		}
		bytes, err := w.skimFetch(conn)
		if err != nil {
			return err
		}
		done.bytes.Add(bytes)
		done.requests.Add(1)
		if next += bytes / int64(len(w.records)); next >= w.written {
			next = 0
		}
	}
	return nil
}

// skimFetch reads a Fetch response, discards its records, and returns the size of the complete
// batches in it.
func (w *recordsWorker) skimFetch(conn *rawconn.Conn) (int64, error) {
	const (
		errorAt = 4 + 4 // after the correlation ID and throttle time
		topicAt = errorAt + 2 + 4 +
			4 // after the error code, session ID and topic count
		partitionAt = topicAt + 2 + len(recordsTopic) + 4 // after the name and partition count
		// The records follow the partition index, error code, high watermark, last stable offset,
		// log start offset, aborted transaction count, preferred replica and their own length.
		recordsAt = partitionAt + 4 + 2 + 8 + 8 + 8 + 4 + 4 + 4
	)
	var head [recordsAt]byte
	size, err := conn.Skim(head[:])
	if err != nil {
		return 0, err
	}
	if size == topicAt { // no topics: the fetch was throttled or rejected
		return 0, kerr.ErrorForCode(int16(binary.BigEndian.Uint16(head[errorAt:])))
	}
	if err := kerr.ErrorForCode(int16(binary.BigEndian.Uint16(head[partitionAt+4:]))); err != nil {
		return 0, fmt.Errorf("partition %d: %w", w.partition, err)
	}
	bytes := int64(int32(binary.BigEndian.Uint32(head[recordsAt-4:])))
	if bytes != size-int64(recordsAt) || bytes < int64(len(w.records)) {
		return 0, fmt.Errorf("unexpected Fetch response of %d bytes with %d bytes of records", size,
			bytes)
	}
	return bytes - bytes%int64(len(w.records)), nil
}
