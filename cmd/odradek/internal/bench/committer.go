package bench

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
	"odradek/core/env"
)

// committer commits offsets sequentially on one connection. To keep the client's cost low, it
// encodes the request once and overwrites only the correlation ID and offsets for each commit. A
// response is decoded only if it differs from the previous response.
type committer struct {
	conn env.Conn
	// frame is the encoded request, and offsetsAt holds the positions of the offsets in it.
	frame     []byte
	offsetsAt []int
	number    int32
	chunk     [1]env.Chunk
	// acknowledgement is the last valid response, without its correlation ID.
	acknowledgement []byte
	sent            time.Time
	// latencies holds the latency of each commit sent after the warm-up.
	latencies []time.Duration
}

// correlationIDPosition is the position of the correlation ID in a request frame.
const correlationIDPosition = 8

// newCommitter encodes the request with placeholder offsets to find their positions.
func newCommitter(request *kmsg.OffsetCommitRequest) *committer {
	c := &committer{}
	partitions := request.Topics[0].Partitions
	placeholder := func(p int) int64 { return 0x6f64726100000000 + int64(p) }
	for p := range partitions {
		partitions[p].Offset = placeholder(p)
	}
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(rawconn.ClientID))
	c.frame = format.AppendRequest(nil, request, 0)
	from := 0
	for p := range partitions {
		at := bytes.Index(c.frame[from:], binary.BigEndian.AppendUint64(nil, uint64(placeholder(p))))
		from += at
		c.offsetsAt = append(c.offsetsAt, from)
	}
	return c
}

// commit sends the next commit.
func (c *committer) commit() {
	c.number++
	binary.BigEndian.PutUint32(c.frame[correlationIDPosition:], uint32(c.number))
	for _, at := range c.offsetsAt {
		binary.BigEndian.PutUint64(c.frame[at:], uint64(c.number))
	}
	c.chunk[0].Bytes = c.frame
	c.sent = time.Now()
	c.conn.Send(c.chunk[:])
}

// handleResponse checks that a frame acknowledges every partition of the last commit.
func (c *committer) handleResponse(frame []byte) error {
	if len(frame) < rawconn.CorrelationIDBytes ||
		int32(binary.BigEndian.Uint32(frame)) != c.number {
		return errors.New("the response has an unexpected correlation ID")
	}
	body := frame[rawconn.CorrelationIDBytes:]
	if c.acknowledgement != nil && bytes.Equal(body, c.acknowledgement) {
		return nil
	}
	if err := checkCommitResponse(frame, len(c.offsetsAt)); err != nil {
		return err
	}
	c.acknowledgement = slices.Clone(body)
	return nil
}

// checkCommitResponse checks that a response has the given number of partitions and no errors.
func checkCommitResponse(frame []byte, partitions int) error {
	response := kmsg.NewPtrOffsetCommitResponse()
	response.Version = commitVersion
	if err := rawconn.Decode(frame, response); err != nil {
		return err
	}
	count := 0
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			count++
		}
	}
	if count != partitions {
		return fmt.Errorf("the response has %d partitions, expected %d", count, partitions)
	}
	return nil
}
