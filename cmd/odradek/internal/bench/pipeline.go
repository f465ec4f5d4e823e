package bench

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
)

// produceVersion is the version of Produce that is sent: the first one with tags, which still
// names topics.
const produceVersion = 9

// queuedBytesMax is how many bytes of requests are worth a system call of their own.
const queuedBytesMax = 16 << 10

// pipeline is a connection over which requests go without waiting for the answers to earlier
// ones. Answers come in the order of the requests. One goroutine sends.
type pipeline struct {
	conn   net.Conn
	format *kmsg.RequestFormatter
	// queued are the requests that have not been written yet.
	queued []byte
	next   int32
	// sent holds what is to be done with each answer that is yet to come.
	sent chan func(answer []byte) error
	// ended is closed when no answer comes any more; err is why, if not by finish.
	ended chan struct{}
	err   error
	stop  func() bool
}

// dialPipeline connects to a broker. At most inFlight requests are under way at a time; send
// waits for that. The pipeline fails when the context ends.
func dialPipeline(
	ctx context.Context, dial connection.Dialer, address string, inFlight int,
) (*pipeline, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	p := &pipeline{conn: conn, format: kmsg.NewRequestFormatter(kmsg.FormatterClientID("odradek")),
		sent: make(chan func([]byte) error, inFlight), ended: make(chan struct{})}
	p.stop = context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	go p.receive() // ends with finish, or with the connection
	return p, nil
}

func (p *pipeline) receive() {
	defer close(p.ended)
	in := bufio.NewReader(p.conn)
	var answer []byte
	for answered := range p.sent {
		if answer, p.err = readAnswer(in, answer); p.err == nil {
			p.err = answered(answer)
		}
		if p.err != nil {
			p.conn.Close() // whoever sends learns of it
			return
		}
	}
}

// send sends a request; answered gets its answer, on another goroutine, until it returns.
func (p *pipeline) send(request kmsg.Request, answered func(answer []byte) error) error {
	if err := p.queue(request, answered); err != nil {
		return err
	}
	return p.flush()
}

// queue is send for a caller that has the next request ready. Small requests share a system call,
// which would otherwise cost the client more than the request costs the broker.
func (p *pipeline) queue(request kmsg.Request, answered func(answer []byte) error) error {
	select {
	case p.sent <- answered:
	case <-p.ended:
		return p.err
	}
	// The formatter puts the length at the start of what it is given.
	p.queued = append(p.queued, p.format.AppendRequest(p.queued[len(p.queued):], request, p.next)...)
	p.next++
	if len(p.sent) < cap(p.sent) && len(p.queued) < queuedBytesMax {
		return nil
	}
	return p.flush()
}

func (p *pipeline) flush() error {
	if len(p.queued) == 0 {
		return nil
	}
	_, err := p.conn.Write(p.queued)
	p.queued = p.queued[:0]
	if err != nil {
		<-p.ended // its reason comes first
		return errors.Join(p.err, err)
	}
	return nil
}

// finish waits for the answers that are yet to come, and closes the connection.
func (p *pipeline) finish() error {
	err := p.flush()
	close(p.sent)
	<-p.ended
	p.stop()
	return errors.Join(cmp.Or(err, p.err), p.conn.Close())
}

// produceRequest is a Produce of one batch, acknowledged by all replicas.
func produceRequest(topicName string, number int32, records []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = produceVersion, -1, 30_000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, partition.Partition, partition.Records = topicName, number, records
	topic.Partitions = append(topic.Partitions, partition)
	request.Topics = append(request.Topics, topic)
	return request
}

// produced is the offset that the answer to a produceRequest gives its batch.
func produced(answer []byte) (int64, error) {
	response := kmsg.NewPtrProduceResponse()
	response.Version = produceVersion
	if err := readResponse(answer, response); err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, clierr.ErrMissingResult
	}
	p := &response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
		return 0, fmt.Errorf("partition %d: %w", p.Partition, err)
	}
	return p.BaseOffset, nil
}

// readAnswer reads an answer, without the length, into buffer.
func readAnswer(in io.Reader, buffer []byte) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(in, length[:]); err != nil {
		return buffer, err
	}
	size := int(binary.BigEndian.Uint32(length[:]))
	if size > answerBytesMax {
		return buffer, fmt.Errorf("an answer of %d bytes", size)
	}
	buffer = slices.Grow(buffer[:0], size)[:size]
	_, err := io.ReadFull(in, buffer)
	return buffer, err
}

// readResponse reads an answer with a header that has tags, and none in it.
func readResponse(answer []byte, response kmsg.Response) error {
	const header = 5 // the correlation id, and no tags
	if len(answer) < header {
		return errors.New("an answer without a header")
	}
	return response.ReadFrom(answer[header:])
}
