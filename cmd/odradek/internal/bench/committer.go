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

	"odradek/cmd/odradek/internal/rawconn"
	"odradek/core/env"
)

// committer is one connection of `odradek bench commits`: it commits one offset after the
// other. What it costs is taken from what is measured, so a request is encoded once and its
// numbers are written over, and an answer is decoded only if it is not the last one again.
type committer struct {
	conn env.Conn
	// frame is the request; offsetsAt are where the partitions' offsets stand in it.
	frame     []byte
	offsetsAt []int
	number    int32
	chunk     [1]env.Chunk
	// acknowledgement is the last answer that was decoded and found good, without the
	// correlation id.
	acknowledgement []byte
	sent            time.Time
	// took is how long each commit took that was sent after the warming up.
	took []time.Duration
}

// correlationIDPosition is the position of the correlation ID in a request frame.
const correlationIDPosition = 8

// newCommitter makes a request of which every offset is written over before it is sent.
func newCommitter(request *kmsg.OffsetCommitRequest) *committer {
	c := &committer{}
	partitions := request.Topics[0].Partitions
	mark := func(p int) int64 { return 0x6f64726100000000 + int64(p) }
	for p := range partitions {
		partitions[p].Offset = mark(p)
	}
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(rawconn.ClientID))
	c.frame = format.AppendRequest(nil, request, 0)
	from := 0
	for p := range partitions {
		at := bytes.Index(c.frame[from:], binary.BigEndian.AppendUint64(nil, uint64(mark(p))))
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

// answered takes the answer to the commit that was sent last. An error says that it does not
// acknowledge every partition.
func (c *committer) answered(answer []byte) error {
	if len(answer) < rawconn.CorrelationIDBytes ||
		int32(binary.BigEndian.Uint32(answer)) != c.number {
		return errors.New("an answer to another request")
	}
	body := answer[rawconn.CorrelationIDBytes:]
	if c.acknowledgement != nil && bytes.Equal(body, c.acknowledgement) {
		return nil
	}
	if err := acknowledged(answer, len(c.offsetsAt)); err != nil {
		return err
	}
	c.acknowledgement = slices.Clone(body)
	return nil
}

// acknowledged checks that an answer, from behind its correlation id on, acknowledges so
// many partitions and refuses none.
func acknowledged(answer []byte, partitions int) error {
	response := kmsg.NewPtrOffsetCommitResponse()
	response.Version = commitVersion
	if err := rawconn.Decode(answer, response); err != nil {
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
		return fmt.Errorf("an answer about %d partitions to a commit of %d", count, partitions)
	}
	return nil
}
