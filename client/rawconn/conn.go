package rawconn

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// ClientID is the client ID of requests, unless SetClientID changes it.
	ClientID = "odradek"
	// ResponseBytesMax limits a response that is read into memory. It exceeds the size of a
	// response that covers all partitions of any topic.
	ResponseBytesMax = 16 << 20
	// CorrelationIDBytes is the size of the field that starts a response frame.
	CorrelationIDBytes = 4
	lengthBytes        = 4
)

// ErrTLSAlert means that a TLS listener received a plaintext request.
var ErrTLSAlert = errors.New("the broker responded with a TLS alert")

var errHTTP = errors.New("the port belongs to an HTTP server, not to a Kafka listener")

// Conn is a connection to a broker. One goroutine may send while another receives.
type Conn struct {
	conn net.Conn
	stop func() bool

	format        *kmsg.RequestFormatter
	correlationID int32
	queued        []byte

	in               *bufio.Reader
	frame            []byte
	responseBytesMax int64
}

// New takes ownership of conn and closes it when ctx is done.
func New(ctx context.Context, conn net.Conn) *Conn {
	c := &Conn{conn: conn, in: bufio.NewReader(conn), responseBytesMax: ResponseBytesMax,
		stop: context.AfterFunc(ctx, func() { conn.Close() })}
	c.SetClientID(ClientID)
	return c
}

// SetClientID sets the client ID of later requests.
func (c *Conn) SetClientID(id string) {
	c.format = kmsg.NewRequestFormatter(kmsg.FormatterClientID(id))
}

// SetResponseLimit replaces ResponseBytesMax for this connection.
func (c *Conn) SetResponseLimit(bytes int64) { c.responseBytesMax = bytes }

// SetDeadline sets the deadline of all reads and writes.
func (c *Conn) SetDeadline(t time.Time) error { return c.conn.SetDeadline(t) }

// RoundTrip sends a request and decodes its response. Byte slices in the response are valid until
// the next response is read.
func (c *Conn) RoundTrip(request kmsg.Request, response kmsg.Response) error {
	if err := c.Send(request); err != nil {
		return err
	}
	frame, err := c.Receive()
	if err != nil {
		return err
	}
	response.SetVersion(request.GetVersion())
	return Decode(frame, response)
}

// Send writes a request without waiting for its response.
func (c *Conn) Send(request kmsg.Request) error {
	if err := c.queue(request); err != nil {
		return err
	}
	return c.flush()
}

func (c *Conn) queue(request kmsg.Request) error {
	frame := c.format.AppendRequest(c.queued[len(c.queued):], request, c.correlationID)
	if frame == nil {
		return errors.New("a string in the request is longer than 32,767 bytes")
	}
	c.queued = append(c.queued, frame...)
	c.correlationID++
	return nil
}

func (c *Conn) flush() error {
	if len(c.queued) == 0 {
		return nil
	}
	_, err := c.conn.Write(c.queued)
	c.queued = c.queued[:0]
	return err
}

// Receive returns the next response frame without its length prefix. The frame is valid until the
// next response is read.
func (c *Conn) Receive() ([]byte, error) {
	size, err := c.readLength()
	if err != nil {
		return nil, err
	}
	if size > c.responseBytesMax {
		return nil, fmt.Errorf("response of %d bytes exceeds the limit of %d",
			size, c.responseBytesMax)
	}
	_, err = io.ReadFull(c.in, c.buffer(size))
	return c.frame, err
}

// Skim copies the start of the next response frame into head, discards the rest, and returns the
// size of the frame. Where possible, the discarded bytes never leave the kernel.
func (c *Conn) Skim(head []byte) (size int64, err error) {
	if size, err = c.readLength(); err != nil {
		return 0, err
	}
	read, err := io.ReadFull(c.in, head[:min(size, int64(len(head)))])
	if err != nil {
		return 0, err
	}
	rest := size - int64(read)
	buffered, _ := c.in.Discard(int(min(rest, int64(c.in.Buffered())))) // no I/O, so no error
	return size, c.discard(rest - int64(buffered))
}

func (c *Conn) readLength() (int64, error) {
	length := c.buffer(lengthBytes)
	if _, err := io.ReadFull(c.in, length); err != nil {
		return 0, err
	}
	if string(length[:2]) == "\x15\x03" {
		return 0, ErrTLSAlert
	}
	if string(length) == "HTTP" {
		return 0, errHTTP
	}
	return int64(binary.BigEndian.Uint32(length)), nil
}

// buffer resizes and returns the receive buffer.
func (c *Conn) buffer(size int64) []byte {
	c.frame = slices.Grow(c.frame[:0], int(size))[:size]
	return c.frame
}

func (c *Conn) readAndDiscard(bytes int64) error {
	_, err := io.CopyN(io.Discard, c.conn, bytes)
	return err
}

// Close closes the connection. It may be called more than once.
func (c *Conn) Close() error {
	if !c.stop() {
		return nil
	}
	return c.conn.Close()
}

// Decode decodes a frame into response, whose version must be set. The response header must not
// contain tagged fields; Kafka defines none.
func Decode(frame []byte, response kmsg.Response) error {
	header := CorrelationIDBytes
	if response.IsFlexible() && response.Key() != kmsg.ApiVersions.Int16() {
		header++ // the number of tagged fields
	}
	if len(frame) < header {
		return errors.New("response header is truncated")
	}
	return response.ReadFrom(frame[header:])
}
