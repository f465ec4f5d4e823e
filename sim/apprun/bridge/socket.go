package bridge

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync/atomic"
)

const (
	// frameBytesMax exceeds the default socket.request.max.bytes, so that the broker's limit applies.
	frameBytesMax = 128 << 20
	lengthBytes   = 4
)

var errNotKafka = errors.New("it is not the Kafka protocol in plaintext, or a request has over " +
	"128 MiB; disable TLS in the client")

// socket is the client's side of a link. Its two goroutines never take the cluster's lock. Frames
// include their length prefix.
type socket struct {
	conn                net.Conn
	requests, responses *queue
	// readErr is set before the reader closes requests.
	readErr error
	// closed is set when the writer has closed conn.
	closed atomic.Bool
}

func openSocket(conn net.Conn) *socket {
	s := &socket{conn: conn, requests: newQueue(), responses: newQueue()}
	go s.read()
	go s.write()
	return s
}

func (s *socket) read() {
	defer s.requests.close()
	in := bufio.NewReader(s.conn)
	for {
		frame, err := readFrame(in)
		if err != nil {
			s.readErr = err
			return
		}
		s.requests.put(frame)
		s.requests.awaitSpace()
	}
}

// readFrame allocates memory as the data arrives, because the length prefix may be wrong.
func readFrame(in *bufio.Reader) ([]byte, error) {
	prefix, err := in.Peek(lengthBytes)
	if err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(prefix)
	if length > frameBytesMax {
		return nil, errNotKafka
	}
	var frame []byte
	for size := lengthBytes + int(length); len(frame) < size; {
		have := len(frame)
		more := min(size-have, max(have, 64<<10))
		frame = slices.Grow(frame, more)[:have+more]
		if _, err := io.ReadFull(in, frame[have:]); err != nil {
			return nil, err
		}
	}
	return frame, nil
}

func (s *socket) write() {
	for {
		frame, closed := s.responses.take(true)
		if closed {
			break
		}
		_, _ = s.conn.Write(frame) // the reader sees a broken connection too, and ends the link
	}
	s.conn.Close()
	s.closed.Store(true)
}
